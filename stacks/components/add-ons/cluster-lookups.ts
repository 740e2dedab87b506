import * as pulumi from "@pulumi/pulumi";
import { isAdoptedId } from "../../../bootstrap/inspection/facts/adoption.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { CustomResourceDefinition, StorageClass } from "../../../internal/kube/model/kinds.ts";
import { type Annotations, type CrdLookup, ownershipAnnotations } from "../../../platform/crds.ts";
import type { PlatformCluster } from "../../../platform/add-on.ts";
import { duplicateControllerWarning } from "../../../platform/validate.ts";
import { isOnlyDefault } from "../../../platform/storage/default-class.ts";
import { late } from "../../sdk/late.ts";
import { isMocked } from "../../pulumi-internals/current-run.ts";
import { engineLog } from "../../pulumi-internals/engine-log.ts";

type Read<Found> = (api: KubeApi) => Promise<Found | undefined>;

/** Reads from a cluster. The result is undefined if the object does not exist, or the cluster is not asked. */
type Find = <Found>(read: Read<Found>) => pulumi.Output<Found | undefined>;

/** Lets add-ons inspect a cluster's CRDs. Each CRD is read once, and only if an add-on asks for it. */
export function crdLookup(kubeconfig: pulumi.Output<string>): CrdLookup {
  return cachedCrdLookup((read) => pulumi.unsecret(kubeconfig.apply((access) => find(access, read))));
}

/** A cluster that keelson bootstraps. */
interface SelfManagedCluster {
  readonly name: string;
  /** Like `kubeconfig`, this is called only if an add-on looks something up. */
  readonly clusterId: () => pulumi.Output<string>;
  readonly kubeconfig: () => pulumi.Output<string>;
}

/**
 * Lookups of CRDs and of the default StorageClass. Only an adopted cluster is queried, because keelson created the
 * others empty.
 */
export function adoptedClusterLookups({ name, clusterId, kubeconfig }: SelfManagedCluster): {
  readonly lookUpCrd: CrdLookup;
  readonly canBeDefaultClass: PlatformCluster["canBeDefaultClass"];
} {
  const isAdopted = (): pulumi.Output<boolean> =>
    pulumi.unsecret(clusterId().apply((id) => !isMocked() && isAdoptedId(name, id)));
  const findIfAdopted: Find = <Found>(read: Read<Found>) => {
    const access = kubeconfig();
    const ask = (): pulumi.Output<Found | undefined> => access.apply((text) => findOrUnknown(text, read));
    return pulumi.unsecret(isAdopted().apply((adopted) => (adopted ? ask() : pulumi.output(undefined))));
  };
  return {
    lookUpCrd: cachedCrdLookup(findIfAdopted),
    canBeDefaultClass: (storageClass) => {
      const classes = findIfAdopted((api) => api.list(StorageClass));
      const both = pulumi.all([isAdopted(), classes]);
      return late(
        both.apply(([adopted, found]) => String(!adopted || isOnlyDefault(storageClass, found ?? []))),
      );
    },
  };
}

function cachedCrdLookup(findIn: Find): CrdLookup {
  const asked = new Map<string, pulumi.Output<Annotations | undefined>>();
  const read = (name: string): pulumi.Output<Annotations | undefined> =>
    findIn((api) => api.get(CustomResourceDefinition, name)).apply(async (found) => {
      const annotations = found && ownershipAnnotations(found);
      const warning = duplicateControllerWarning(name, annotations);
      if (warning !== undefined) await engineLog.warn(warning);
      return annotations;
    });
  return (name, decide) => {
    const found = asked.get(name) ?? read(name);
    asked.set(name, found);
    return late(found.apply(decide));
  };
}

/** A preview must succeed while the API is down, because the update that follows may be the repair. */
async function findOrUnknown<Found>(kubeconfig: string, read: Read<Found>): Promise<Found | undefined> {
  try {
    return await find<Found>(kubeconfig, read);
  } catch (error) {
    if (!isUnreachable(error) || !pulumi.runtime.isDryRun()) throw error;
    return pulumi.unknown as Found;
  }
}

async function find<Found>(kubeconfig: string | undefined, read: Read<Found>): Promise<Found | undefined> {
  if (kubeconfig === undefined || isMocked()) return undefined;
  const { kubeClient } = await import("../../../internal/kube/client.ts");
  const client = await kubeClient({ kubeconfig });
  try {
    return await read(new KubeApi(client));
  } finally {
    client.close();
  }
}

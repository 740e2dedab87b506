import * as pulumi from "@pulumi/pulumi";
import { isAdoptedId } from "../../bootstrap/facts/unclaimed.ts";
import { KeelsonError } from "../../errors.ts";
import {
  type Annotations,
  annotationsOf,
  type FoundDefinition,
  type LookAtDefinition,
  warningOf,
} from "../../platform/define.ts";
import type { Site } from "../../platform/part.ts";
import { type FoundClass, isOnlyDefault } from "../../platform/storage/default-class.ts";
import { late } from "../late.ts";

/** Reads an object of a cluster; undefined if there is none. */
type Find = <Found>(path: string) => pulumi.Output<Found | undefined>;

/** Lets parts decide by the definitions that a cluster has. Each is read once, and only if a part asks for it. */
export function lookAtDefinitions(kubeconfig: pulumi.Output<string>): LookAtDefinition {
  return definitionsBy((path) => pulumi.unsecret(kubeconfig.apply((access) => find(access, path))));
}

/** A cluster whose hosts the program has. */
interface OwnCluster {
  readonly name: string;
  /** Called only if a part asks, as `kubeconfig` is. */
  readonly clusterId: () => pulumi.Output<string>;
  readonly kubeconfig: () => pulumi.Output<string>;
}

/** The same, and the default StorageClass, for a cluster whose hosts the program has. Only an adopted one is asked: the others began empty. */
export function lookIfAdopted({ name, clusterId, kubeconfig }: OwnCluster): {
  readonly look: LookAtDefinition;
  readonly mayBeDefault: NonNullable<Site["mayBeDefault"]>;
} {
  const isAdopted = (): pulumi.Output<boolean> =>
    pulumi.unsecret(clusterId().apply((id) => isAdoptedId(name, id)));
  const findIfAdopted: Find = <Found>(path: string) => {
    const access = kubeconfig();
    const read = (): pulumi.Output<Found | undefined> =>
      access.apply((text) => findOrUnknown<Found>(text, path));
    return pulumi.unsecret(isAdopted().apply((adopted) => (adopted ? read() : pulumi.output(undefined))));
  };
  return {
    look: definitionsBy(findIfAdopted),
    mayBeDefault: (storageClass) => {
      const classes = findIfAdopted<{ readonly items: FoundClass[] }>(
        "/apis/storage.k8s.io/v1/storageclasses",
      );
      const both = pulumi.all([isAdopted(), classes]);
      return late(
        both.apply(([adopted, found]) => String(!adopted || isOnlyDefault(storageClass, found?.items ?? []))),
      );
    },
  };
}

function definitionsBy(findIn: Find): LookAtDefinition {
  const asked = new Map<string, pulumi.Output<Annotations | undefined>>();
  const read = (name: string): pulumi.Output<Annotations | undefined> =>
    findIn<FoundDefinition>(`/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${name}`).apply(
      async (found) => {
        const annotations = found && annotationsOf(found);
        const warning = warningOf(name, annotations);
        if (warning !== undefined) await pulumi.log.warn(warning);
        return annotations;
      },
    );
  return (name, decide) => {
    const found = asked.get(name) ?? read(name);
    asked.set(name, found);
    return late(found.apply(decide));
  };
}

/** A preview must pass while the API is down: the update that follows it may be the repair. */
async function findOrUnknown<Found>(kubeconfig: string, path: string): Promise<Found | undefined> {
  try {
    return await find<Found>(kubeconfig, path);
  } catch (error) {
    const isDown = KeelsonError.is(error) && error.code === "KEELSON_API_UNAVAILABLE";
    if (!isDown || !pulumi.runtime.isDryRun()) throw error;
    return pulumi.unknown as Found;
  }
}

async function find<Found>(kubeconfig: string | undefined, path: string): Promise<Found | undefined> {
  // A word may stand for a kubeconfig where nobody is asked, as in tests of programs.
  if (kubeconfig === undefined || /^[\w-]+$/u.test(kubeconfig)) return undefined;
  const { kubeClient } = await import("../../kube/client.ts");
  const client = await kubeClient({ kubeconfig });
  try {
    return await client.find<Found>(path);
  } finally {
    client.close();
  }
}

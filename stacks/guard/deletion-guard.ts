import * as pulumi from "@pulumi/pulumi";
import type { Cluster } from "../cluster/cluster.ts";
import type { DeletionGuardInputs } from "../provider/resources/deletion-guard.ts";
import { KeelsonResource } from "../sdk/keelson-resource.ts";
import { guardType } from "./stored-apps.ts";
import { currentStackId } from "../sdk/current-stack.ts";
import { accessInput } from "./access.ts";
import { version } from "../provider/version.ts";
import { isMocked } from "../pulumi-internals/current-run.ts";
import type { PinGroup } from "../provider/apps/pinned-objects.ts";

/** The app that a guard protects. */
export interface GuardArgs extends Pick<DeletionGuardInputs, "allowRemoval" | "objects" | "inventory"> {
  readonly workload: string;
  readonly cluster: Cluster;
  /** The ID of the guarded set. */
  readonly set?: pulumi.Output<string>;
}

/** Registers the guard of an app. It must depend on the app's resources, so that Pulumi deletes it before them. */
export function registerGuard(
  { workload, cluster, ...guarded }: GuardArgs,
  options: pulumi.CustomResourceOptions,
): pulumi.Resource {
  const { name, clusterId } = cluster;
  const deletedWith = cluster.deletedWith ?? cluster.destroyedWith;
  const place = guarded.objects && { access: accessInput(cluster, "objects"), stack: currentStackId() };
  const inputs = { cluster: name, clusterId, ...place, ...guarded };
  return new DeletionGuard(`${name}/${workload}`, inputs, {
    ...options,
    ...(deletedWith && { deletedWith }),
  });
}

/**
 * Delays a resource until its app is checked, and aliases it to its previous URN. The alias `{}` is its current URN.
 */
export function aliasOf(urn: Promise<string | undefined>): Pick<pulumi.ResourceOptions, "aliases"> {
  return { aliases: [urn.then((known) => known ?? {})] };
}

/** Sets which objects of a stored app Pulumi must not replace. `guard` is the URN of its guard in the state. */
export async function holdPins(
  guard: string | undefined,
  held: readonly PinGroup[],
  parent: pulumi.Resource,
  except: readonly string[] = [],
): Promise<void> {
  if (guard === undefined || isMocked()) return;
  await pulumi.runtime.invoke("keelson:index:holdPins", { guard, held, except }, { parent, version });
}

class DeletionGuard extends KeelsonResource {
  constructor(name: string, inputs: pulumi.Inputs, options: pulumi.CustomResourceOptions) {
    super(guardType, name, inputs, options);
  }
}

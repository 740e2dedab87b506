import type * as pulumi from "@pulumi/pulumi";
import type { Cluster } from "../cluster/cluster.ts";
import type { DeletionGuardInputs } from "../provider/resources/deletion-guard.ts";
import { KeelsonResource } from "../sdk/keelson-resource.ts";
import { guardType } from "./stored-apps.ts";

/** The app that a guard protects. */
export interface GuardArgs extends Pick<
  DeletionGuardInputs,
  "allowRemoval" | "objects" | "inventory" | "stack"
> {
  readonly workload: string;
  readonly cluster: Cluster;
  readonly access?: pulumi.Output<string>;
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
  const inputs = { cluster: name, clusterId, ...guarded };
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

class DeletionGuard extends KeelsonResource {
  constructor(name: string, inputs: pulumi.Inputs, options: pulumi.CustomResourceOptions) {
    super(guardType, name, inputs, options);
  }
}

import * as pulumi from "@pulumi/pulumi";
import type { SshRoute } from "../../../fleet/store/stack-records.ts";
import type { CloudCleanupInputs } from "../../provider/resources/cloud-cleanup.ts";
import { KeelsonResource } from "../../sdk/keelson-resource.ts";

export interface CloudCleanupArgs extends Pick<CloudCleanupInputs, "cluster" | "isManaged"> {
  readonly clusterId: pulumi.Input<string>;
  readonly kubeconfig: pulumi.Input<string>;
  /** @default - the API is reached directly */
  readonly ssh?: pulumi.Input<SshRoute>;
  /** The CSI driver whose volumes are deleted. Undefined for the load balancers of Services. */
  readonly driver: string | undefined;
}

export interface CloudCleanupOptions {
  readonly parent: pulumi.Resource;
  /** All that the controller needs in order to work: its add-on, the nodes and its permissions. */
  readonly dependsOn: pulumi.Resource[];
  /** The resource whose deletion destroys the cluster. */
  readonly destroyedWith: pulumi.Resource | undefined;
}

/**
 * Declares the cleanup of one controller, and its guard. Pulumi deletes the guard first, and skips it if it destroys the
 * cluster. So the cleanup deletes something only together with the cluster.
 */
export function declareCleanup(
  { kubeconfig, ssh, ...args }: CloudCleanupArgs,
  { parent, dependsOn, destroyedWith }: CloudCleanupOptions,
): void {
  const name = `${args.cluster.name}-${args.driver === undefined ? "load-balancers" : "volumes"}`;
  const inputs = { ...args, kubeconfig: pulumi.secret(kubeconfig), ssh: ssh && pulumi.secret(ssh) };
  const cleanup = new Cleanup("CloudCleanup", name, inputs, { parent, dependsOn });
  new Cleanup("CloudCleanupGuard", name, inputs, {
    parent,
    dependsOn: cleanup,
    ...(destroyedWith && { deletedWith: destroyedWith }),
  });
}

class Cleanup extends KeelsonResource {
  constructor(type: string, name: string, inputs: pulumi.Inputs, options: pulumi.CustomResourceOptions) {
    super(`keelson:index:${type}`, name, inputs, options);
  }
}

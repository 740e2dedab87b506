import * as pulumi from "@pulumi/pulumi";
import { isHook } from "../../../../delivery/hooks.ts";
import { isKept } from "../../../../internal/kube/model/retention.ts";
import { deleteHook } from "../../../../delivery/apply/run-hooks.ts";
import type { Cluster } from "../../../cluster/cluster.ts";
import { forEachLive } from "../../../guard/for-each-live.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";

/** Reads objects from a cluster. A result is undefined if the object, or in a preview the cluster, does not exist. */
export function readLive(
  cluster: Cluster,
  objects: readonly KubeObject[],
): Promise<readonly (object | undefined)[]> {
  return forEachLive(cluster, objects, (_, live) => Promise.resolve(live));
}

/** Deletes those of these hooks that are in a cluster, and waits until they are gone. A preview deletes nothing. */
export async function deleteHooks(cluster: Cluster, hooks: readonly KubeObject[]): Promise<void> {
  await forEachLive(cluster, pulumi.runtime.isDryRun() ? [] : hooks, async (session, live) => {
    if (isHook(live) && !isKept(live)) await deleteHook(session, live, { timeoutMs: 600_000 });
  });
}

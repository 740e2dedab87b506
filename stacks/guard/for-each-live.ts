import { setTimeout } from "node:timers/promises";
import type * as pulumi from "@pulumi/pulumi";
import { findLive } from "../../delivery/inventory/live-state.ts";
import type { Session } from "../../delivery/api/session.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { traitsOf } from "../cluster/traits.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { ignoreUnreachable, withClusterSession } from "./access.ts";
import { isMocked } from "../pulumi-internals/current-run.ts";

/** Runs `work` on those objects that are in a cluster. A result is undefined if the object, or the cluster, is missing. */
export async function forEachLive<Result>(
  cluster: Cluster,
  objects: readonly KubeObject[],
  work: (session: Session, live: KubeObject) => Promise<Result>,
): Promise<readonly (Result | undefined)[]> {
  if (objects.length === 0) return [];
  const results = await withLiveCluster(cluster, (session) =>
    Promise.all(
      objects.map(async ({ apiVersion, kind, metadata }) => {
        const live = await findLive(session, { apiVersion, kind, metadata });
        return live && (await work(session, live));
      }),
    ),
  );
  return results ?? [];
}

/** Connects to a cluster for the duration of `work`. Undefined under mocks, and if a preview does not know the cluster. */
export async function withLiveCluster<Result>(
  cluster: Cluster,
  work: (session: Session) => Promise<Result>,
): Promise<Result | undefined> {
  // Reading `cluster.provider` would start Pulumi's Kubernetes plugin, which the "set" engine does not need.
  const kubeconfig = await promiseOf(traitsOf(cluster).localKubeconfig?.() ?? cluster.kubeconfig);
  if (kubeconfig === undefined || isMocked()) return undefined;
  return await withClusterSession({ name: cluster.name, kubeconfig }, work);
}

/** Waits until an object is in the cluster, or until Pulumi is done with its resource, which may take much longer. */
export async function waitUntilExists(
  cluster: Cluster,
  object: KubeObject,
  resource: pulumi.Resource,
): Promise<void> {
  const isDone = Promise.allSettled([promiseOf(resource.urn)]).then(() => true);
  // Pulumi has the deadline. If the run fails before it gets to the resource, this timer must not keep the program alive.
  while (!(await Promise.race([isDone, setTimeout(1000, false, { ref: false })]))) {
    const found = await forEachLive(cluster, [object], () => Promise.resolve(true)).catch(ignoreUnreachable);
    if (found?.[0] === true) return;
  }
}

import type { Session } from "../../delivery/api/session.ts";
import { findLive } from "../../delivery/inventory/live-state.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { Cluster } from "../cluster/cluster.ts";
import { traitsOf } from "../cluster/traits.ts";
import { isMocked } from "../pulumi-internals/current-run.ts";
import { promiseOf } from "../pulumi-internals/promise-of.ts";
import { withClusterSession } from "./access.ts";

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

/** Reads objects from a cluster. A result is undefined if the object, or in a preview the cluster, does not exist. */
export function readLive(
  cluster: Cluster,
  objects: readonly KubeObject[],
): Promise<readonly (KubeObject | undefined)[]> {
  return forEachLive(cluster, objects, (_, live) => Promise.resolve(live));
}

/** The kubeconfig with which the program reads a cluster. Undefined if a preview does not know the cluster or its route. */
export function liveKubeconfig(cluster: Cluster): Promise<string | undefined> {
  // Reading `cluster.provider` would start Pulumi's Kubernetes plugin, which the "set" engine does not need.
  return promiseOf(traitsOf(cluster).localKubeconfig?.() ?? cluster.kubeconfig);
}

/** Connects to a cluster for the duration of `work`. Undefined under mocks, and if a preview does not know the cluster. */
export async function withLiveCluster<Result>(
  cluster: Cluster,
  work: (session: Session) => Promise<Result>,
): Promise<Result | undefined> {
  const kubeconfig = await liveKubeconfig(cluster);
  if (kubeconfig === undefined || isMocked()) return undefined;
  return await withClusterSession({ name: cluster.name, kubeconfig }, work);
}

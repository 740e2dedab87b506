import { hasStatus } from "../../kube/errors.ts";
import { ownerAnnotation } from "../api/node-settings.ts";
import { listNodes } from "../drain/nodes.ts";
import type { ControlPlaneContext } from "./context.ts";

type Restored = Pick<ControlPlaneContext, "request" | "client" | "api" | "operation">;

/**
 * Deletes the leader election Leases of a snapshot. Their holders are gone, and the new instances would wait for them
 * to expire.
 */
export async function deleteLeaderLeases(context: Restored): Promise<void> {
  for (const name of ["kube-controller-manager", "kube-scheduler"])
    await deleteIfPresent(context, `/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/${name}`, {});
}

/**
 * Deletes Nodes that came back with the snapshot although the program no longer declares their hosts. They would never
 * become Ready and would block their pool's next upgrade. Nodes that keelson did not join are kept.
 *
 * @returns the names of the deleted Nodes
 */
export async function removeStaleNodes({
  request,
  client,
  api,
  operation,
}: Restored): Promise<readonly string[]> {
  const { identity, hosts, ahead, leavingNodes = [] } = request;
  // A caller that passes no workers may still have some.
  if (ahead === undefined) return [];
  operation.onIntent({
    host: request.cluster.name,
    what: "delete Nodes that are in the snapshot but not in the program",
  });
  if (operation.preview) return [];
  const known = new Set([...hosts, ...ahead].map(({ nodeName }) => nodeName).concat(leavingNodes));
  const stale = [...(await listNodes(client, operation.signal))]
    .filter(
      ([name, { annotations }]) => annotations[ownerAnnotation] === identity.clusterId && !known.has(name),
    )
    .map(([name]) => name);
  for (const name of stale) {
    await api.deleteNode(name);
    const message =
      "the Node was deleted, because it is in the snapshot but not in the program. If the host still exists, declare it again or clean it with `keelson reset <address>`";
    operation.onWarning?.({ host: name, message });
  }
  return stale;
}

/**
 * Restarts kube-proxy and the CNI pods on all nodes at once, after a restore that dropped hosts. They may point at an
 * API server that is gone, so a rolling restart would protect nothing, and it would stall for a minute at each lost
 * host. Routes and rules stay in place during the restart.
 */
export async function restartNodeDaemons(
  context: ControlPlaneContext,
  staleNodes: readonly string[],
): Promise<void> {
  const { removed = [], hosts, cluster } = context.request;
  const gone = [...removed.map(({ nodeName }) => nodeName), ...staleNodes];
  if (gone.length === 0) return;
  const pods = "/api/v1/namespaces/kube-system/pods";
  for (const nodeName of gone) {
    if (hosts.some((host) => host.nodeName === nodeName)) continue;
    await deleteIfPresent(context, pods, {
      fieldSelector: `spec.nodeName=${nodeName}`,
      gracePeriodSeconds: "0",
    });
  }
  const apps = cluster.network.cni === "none" ? "kube-proxy" : "kube-proxy,canal";
  await deleteIfPresent(context, pods, { labelSelector: `k8s-app in (${apps})` });
}

async function deleteIfPresent(
  { client, operation: { signal } }: Restored,
  path: string,
  query: Readonly<Record<string, string>>,
): Promise<void> {
  try {
    await client.request({ method: "DELETE", path, query, signal });
  } catch (error) {
    if (!hasStatus(error, 404)) throw error;
  }
}

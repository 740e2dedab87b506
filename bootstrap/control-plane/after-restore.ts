import { KubeApi } from "../../internal/kube/api.ts";
import { ConfigMap, Lease, Pod } from "../../internal/kube/model/kinds.ts";
import { ownerAnnotation } from "../api/node-settings.ts";
import { listNodes } from "../drain/nodes.ts";
import { snapshotKeyOf } from "../identity/recovery.ts";
import { waitForCurrentStatus } from "../services/restarted-daemons.ts";
import type { ControlPlaneContext } from "./context.ts";

const namespace = "kube-system";

type Restored = Pick<ControlPlaneContext, "request" | "client" | "api" | "operation">;

/**
 * Deletes the leader election Leases of a snapshot. Their holders are gone, and the new instances would wait for them
 * to expire.
 */
export async function deleteLeaderLeases({ client, operation }: Restored): Promise<void> {
  for (const name of ["kube-controller-manager", "kube-scheduler"])
    await new KubeApi(client, operation.signal).delete(Lease, { namespace, name });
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
 * Restarts kube-proxy and the CNI pods on all nodes at once. A kubelet can take a minute to watch its pods again after
 * an outage of the API, and the run's wait for these pods shows that it does. They may also point at an API server that
 * is gone, so a rolling restart would protect nothing, and those that started during the restore have read the
 * snapshot's CA, which Calico never reads again. Routes and rules stay in place during the restart.
 */
export async function restartNodeDaemons(
  context: ControlPlaneContext,
  staleNodes: readonly string[],
): Promise<void> {
  const { removed = [], hosts, cluster, identity } = context.request;
  const gone = [...removed.map(({ nodeName }) => nodeName), ...staleNodes];
  const hasOlderCa = context.snapshot?.key !== snapshotKeyOf(identity.ca.privateKey);
  if (hasOlderCa) await waitForPublishedCa(context);
  const api = new KubeApi(context.client, context.operation.signal);
  for (const nodeName of gone) {
    if (hosts.some((host) => host.nodeName === nodeName)) continue;
    await api.deleteAll(Pod, { namespace, fields: { "spec.nodeName": nodeName }, gracePeriodSeconds: 0 });
  }
  const apps = cluster.network.cni === "none" ? "kube-proxy" : "kube-proxy,canal";
  const labelSelector = `k8s-app in (${apps})`;
  await api.deleteAll(Pod, { namespace, labels: labelSelector });
  await waitForCurrentStatus(context.operation, context.client, { cluster: cluster.name, labelSelector });
}

/** Pods get the CA from a ConfigMap, which the controller manager corrects once it runs. */
async function waitForPublishedCa({ client, request, operation: { signal } }: Restored): Promise<void> {
  await new KubeApi(client, signal).waitFor(
    ConfigMap,
    { namespace, name: "kube-root-ca.crt" },
    {
      what: "the controller manager to publish the current CA",
      deadlineMs: 180_000,
      until: (found) => found?.data?.["ca.crt"]?.includes(request.identity.ca.certificate.trim()),
    },
  );
}

import { KeelsonError } from "../../../internal/errors.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { controllerKindOf, Node, Pod } from "../../../internal/kube/model/kinds.ts";
import { nameOf } from "../../../internal/kube/model/object.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { isConditionTrue } from "../../../internal/kube/model/readiness-conditions.ts";
import { isLost } from "../../../internal/kube/model/readiness-nodes.ts";
import { hasAvailableUpdatedPod, isRolledOut } from "../../../internal/kube/model/readiness-rollout.ts";
import { describePods, type UnreadyPod, unreadyPods } from "../../../internal/kube/unready-pods.ts";
import type { Joins } from "../../nodes/drain/joins.ts";

/** Selects the nodes that a rollout does not wait for. */
export type IsLeftOut = (node: KubeObject) => boolean;

/** Leaves out unreachable nodes, and those that were unhealthy before the run and are still not Ready. */
export function lostOrDeferred(joins: Pick<Joins, "isDeferred">): IsLeftOut {
  return (node) => isLost(node) || (joins.isDeferred(node.metadata.name) && !isConditionTrue(node, "Ready"));
}

/**
 * The names of the workloads that are not ready yet. Nodes that are left out do not count, because they are repaired or
 * removed only after the services.
 */
export async function unreadyWorkloads(
  client: KubeClient,
  gates: readonly KubeObject[],
  signal: AbortSignal,
  isLeftOut: IsLeftOut = isLost,
): Promise<readonly string[]> {
  const unready = (lost: number): Promise<readonly string[]> =>
    unreadyIgnoringLostNodes(client, { gates, lost }, signal);
  const all = await unready(0);
  if (all.length === 0) return [];
  const lost = (await new KubeApi(client, signal).list(Node)).filter(isLeftOut).length;
  return lost === 0 ? all : unready(lost);
}

async function unreadyIgnoringLostNodes(
  client: KubeClient,
  { gates, lost }: { readonly gates: readonly KubeObject[]; readonly lost: number },
  signal: AbortSignal,
): Promise<readonly string[]> {
  const states = await Promise.all(
    gates.map(async (gate) => {
      const live = await new KubeApi(client, signal).get(controllerKindOf(gate), gate.metadata);
      return live !== undefined && isReady(gate.kind, live, lost) ? [] : [nameOf(gate)];
    }),
  );
  return states.flat();
}

/** Whether any node's kubelet runs, so that a DaemonSet can become ready. */
export async function hasReachableNode(client: KubeClient, signal: AbortSignal): Promise<boolean> {
  return !(await new KubeApi(client, signal).list(Node)).every(isLost);
}

/** The names of the nodes whose kubelets do not report. */
export async function lostNodes(client: KubeClient, signal: AbortSignal): Promise<readonly string[]> {
  return (await new KubeApi(client, signal).list(Node)).filter(isLost).map(({ metadata }) => metadata.name);
}

/**
 * One available replica of the current revision is enough for a Deployment: the others may be waiting for nodes to
 * join.
 */
function isReady(kind: string, live: KubeObject, lost: number): boolean {
  return kind === "Deployment" ? hasAvailableUpdatedPod(live) : isRolledOut(live, lost);
}

/** Describes in one line the unready workloads and system pods, with the last log lines of the first pod. Empty if all are ready. */
export async function diagnoseWorkloads(
  client: KubeClient,
  gates: readonly KubeObject[],
  signal: AbortSignal,
): Promise<string> {
  const [unready, pods] = await Promise.all([
    unreadyWorkloads(client, gates, signal),
    unreadyPods(client, { signal }),
  ]);
  // They may have become ready since the caller's last check.
  if (unready.length === 0) return "";
  const logs = await lastLogLines(client, pods[0], signal);
  return [`not ready: ${unready.join(", ")}`, ...describePods(pods), ...logs].join("; ");
}

/** Deletes system pods in CrashLoopBackOff, so that they do not sit out their backoff after a repair. */
export async function restartCrashed(client: KubeClient, signal: AbortSignal): Promise<void> {
  const crashed = (await unreadyPods(client, { signal })).filter(({ isCrashLooping }) => isCrashLooping);
  await Promise.all(
    crashed.map(({ name }) => new KubeApi(client, signal).delete(Pod, { namespace: "kube-system", name })),
  );
}

/** The end of the log of a pod's failing container, as a part of a diagnosis. Empty if there is none. */
export async function lastLogLines(
  client: KubeClient,
  pod: UnreadyPod | undefined,
  signal: AbortSignal,
  namespace = "kube-system",
): Promise<readonly string[]> {
  if (pod?.container === undefined) return [];
  const { name, container } = pod;
  try {
    const text = (await new KubeApi(client, signal, 3000).logs({ namespace, name }, container, 2)).trim();
    return text === "" ? [] : [`last log lines of ${container}: ${text.slice(-300)}`];
  } catch (error) {
    // A container that never started has no log, and an unreachable kubelet must not hide the rest of the diagnosis.
    if (KeelsonError.is(error) && error.code !== "KEELSON_ABORTED") return [];
    throw error;
  }
}

import { ifForbidden } from "../../internal/kube/errors.ts";
import { integer, text, valueAt } from "../../internal/kube/model/fields.ts";
import { Pod } from "../../internal/kube/model/kinds.ts";
import { selectorText } from "../../internal/kube/model/label-selector.ts";
import { keyOf, kindOf } from "../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import {
  isReadyOnReachableNodes,
  isStoppedByLostPods,
  type PlacedPods,
  placePods,
  stalledPods,
} from "../../internal/kube/model/readiness-nodes.ts";
import type { ObjectStatus } from "../../internal/kube/model/readiness-rules.ts";
import { statusOf } from "../../internal/kube/model/readiness.ts";
import type { Session } from "../api/session.ts";
import { isOwnedBy, podsOf, readLostNodes } from "./pods.ts";

/** Computes the status of a live object. */
export type StatusOf = (live: KubeObject) => ObjectStatus;

const workloadKinds = new Set(["apps/Deployment", "apps/StatefulSet", "apps/DaemonSet"]);

/**
 * Reads what it takes to compute the status of these live objects without their pods on lost nodes. It sends no request
 * if all workloads are ready.
 */
export async function readStatuses(
  session: Session,
  live: readonly KubeObject[],
  { continuesRollouts = false } = {},
): Promise<StatusOf> {
  const unready = live.filter(
    (each) => workloadKinds.has(kindOf(each)) && ["InProgress", "Failed"].includes(statusOf(each).status),
  );
  const lostNodes = unready.length === 0 ? [] : await readLostNodes(session);
  if (lostNodes.length === 0) return statusOf;
  const statuses = new Map<string, ObjectStatus>();
  for (const workload of unready) {
    const placed = placePods(workload, await podsOf(session, workload), lostNodes);
    if (placed.lost.length === 0) continue;
    const pods = { ...placed, revision: await latestRevision(session, workload) };
    statuses.set(keyOf(workload), statusBesideLost(workload, pods, continuesRollouts));
    if (continuesRollouts) await continueRollout(session, workload, pods);
  }
  return (object) => statuses.get(keyOf(object)) ?? statusOf(object);
}

/** Unlike a StatefulSet, a DaemonSet does not have it in its status. */
async function latestRevision(session: Session, workload: KubeObject): Promise<string | undefined> {
  if (workload.kind !== "DaemonSet") return undefined;
  const kind = await session.paths.find("apps/v1", "ControllerRevision", session.signal);
  if (kind === undefined) return undefined;
  const { namespace } = workload.metadata;
  const labels = selectorText(valueAt(workload, "spec.selector"));
  const revisions: readonly KubeObject[] = await session.api
    .list(kind, { namespace, labels })
    .catch(ifForbidden([]));
  const [latest] = revisions
    .filter((each) => isOwnedBy(each, workload))
    .sort((left, right) => (integer(right, "revision") ?? 0) - (integer(left, "revision") ?? 0));
  return latest?.metadata.labels?.["controller-revision-hash"];
}

function statusBesideLost(workload: KubeObject, pods: PlacedPods, isAwaited: boolean): ObjectStatus {
  const nodes = [...new Set(pods.lost.map((pod) => text(pod, "spec.nodeName")))].join(", ");
  if (isReadyOnReachableNodes(workload, pods))
    return { status: "Current", message: `it is ready, except on unreachable nodes (${nodes})` };
  if (isAwaited && isStoppedByLostPods(workload, pods))
    return {
      status: "Failed",
      message: `Kubernetes stops its rollout at its pods on unreachable nodes (${nodes}). Start those hosts, or remove them from the program. If one is powered off, \`kubectl taint node <name> node.kubernetes.io/out-of-service=:NoExecute\` releases its pods; remove that taint when it is back`,
    };
  const { status, message } = statusOf(workload);
  return { status, message: `${message}, and it has pods on unreachable nodes (${nodes})` };
}

async function continueRollout(session: Session, workload: KubeObject, pods: PlacedPods): Promise<void> {
  for (const pod of stalledPods(workload, pods)) {
    const why = `replacing ${nameOf(pod)}, because unreachable nodes have stopped its DaemonSet's rollout`;
    session.emit({ type: "waiting", why });
    await session.api.delete(Pod, pod.metadata);
  }
}

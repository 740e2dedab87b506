import { ifForbidden } from "../../internal/kube/errors.ts";
import { integer, text, valueAt } from "../../internal/kube/model/fields.ts";
import { Pod } from "../../internal/kube/model/kinds.ts";
import { selectorText } from "../../internal/kube/model/label-selector.ts";
import { keyOf, kindOf } from "../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import {
  isLost,
  isReadyOnReachableNodes,
  isStoppedByLostPods,
  type PlacedPods,
  placePods,
  stalledPods,
  wasBrokenBefore,
  isTroubled,
} from "../../internal/kube/model/readiness-nodes.ts";
import type { ObjectStatus } from "../../internal/kube/model/readiness-rules.ts";
import { statusOf } from "../../internal/kube/model/readiness.ts";
import type { Session } from "../api/session.ts";
import { isOwnedBy, podsOf, readNodes } from "./pods.ts";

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
  const nodes = unready.length === 0 ? [] : await readNodes(session);
  const statuses = new Map<string, ObjectStatus>();
  for (const workload of unready) {
    const pods = await readPlacedPods(session, workload, nodes);
    if (pods === undefined) continue;
    const status = statusBesideLost(workload, pods, continuesRollouts);
    statuses.set(keyOf(workload), status);
    if (!continuesRollouts) continue;
    if (status.status === "Current" && pods.broken?.length) warnOnce(session, workload, status.message);
    await continueRollout(session, workload, pods);
  }
  return (object) => statuses.get(keyOf(object)) ?? statusOf(object);
}

/** Undefined if none of them is lost. Only a DaemonSet is bound to a broken node, so only it leaves one out. */
async function readPlacedPods(
  session: Session,
  workload: KubeObject,
  nodes: readonly KubeObject[],
): Promise<PlacedPods | undefined> {
  const namesOf = (some: readonly KubeObject[]): readonly string[] =>
    some.map(({ metadata }) => metadata.name);
  const lost = nodes.filter(isLost);
  const troubled = workload.kind === "DaemonSet" ? nodes.filter(isTroubled) : [];
  if (lost.length + troubled.length === 0) return undefined;
  const latest = await latestRevision(session, workload);
  const broken = troubled.filter((node) => latest && wasBrokenBefore(node, workload, latest));
  const placed = placePods(workload, await podsOf(session, workload), namesOf(lost), namesOf(broken));
  const revision = latest?.metadata.labels?.["controller-revision-hash"];
  return placed.lost.length === 0 ? undefined : { ...placed, revision };
}

const warnedOf = new WeakMap<Session, Set<string>>();

/** An update of the cluster names a node that is not Ready, but not one that is under pressure. */
function warnOnce(session: Session, workload: KubeObject, message: string): void {
  const object = keyOf(workload);
  const warned = warnedOf.get(session) ?? new Set<string>();
  if (!warned.has(object)) session.emit({ type: "warning", object, message });
  warnedOf.set(session, warned.add(object));
}

/** Unlike a StatefulSet, a DaemonSet does not have it in its status. */
async function latestRevision(session: Session, workload: KubeObject): Promise<KubeObject | undefined> {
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
  return latest;
}

function statusBesideLost(workload: KubeObject, pods: PlacedPods, isAwaited: boolean): ObjectStatus {
  const nodes = [...new Set(pods.lost.map((pod) => text(pod, "spec.nodeName")))].join(", ");
  const which = pods.broken?.length ? "unhealthy" : "unreachable";
  if (isReadyOnReachableNodes(workload, pods))
    return { status: "Current", message: `it is ready, except on ${which} nodes (${nodes})` };
  if (isAwaited && isStoppedByLostPods(workload, pods))
    return {
      status: "Failed",
      message: `Kubernetes stops its rollout at its pods on unreachable nodes (${nodes}). Start those hosts, or remove them from the program. If one is powered off, \`kubectl taint node <name> node.kubernetes.io/out-of-service=:NoExecute\` releases its pods; remove that taint when it is back`,
    };
  const { status, message } = statusOf(workload);
  return { status, message: `${message}, and it has pods on ${which} nodes (${nodes})` };
}

async function continueRollout(session: Session, workload: KubeObject, pods: PlacedPods): Promise<void> {
  for (const pod of stalledPods(workload, pods)) {
    const why = `replacing ${nameOf(pod)}, because unhealthy nodes have stopped its DaemonSet's rollout`;
    session.emit({ type: "waiting", why });
    await session.api.delete(Pod, pod.metadata);
  }
}

// How readiness leaves out the nodes that are lost. Their pods can neither start nor stop until the node is back or removed.
import { integer, text, valueAt } from "./fields.ts";
import type { KubeObject } from "./object.ts";
import { hasEnded, isServing } from "./pod-state.ts";
import { conditionOf } from "./readiness-conditions.ts";
import { isRolledOut, rolloutOf } from "./readiness-rollout.ts";

/** A workload's pods, by whether their node is lost. */
export interface PlacedPods {
  readonly lost: readonly KubeObject[];
  /** Those on reachable nodes, and those without a node. */
  readonly others: readonly KubeObject[];
  /** The hash of a DaemonSet's latest template. After a revert, pods of an earlier generation have it too. @default - unknown */
  readonly revision?: string | undefined;
  /** The nodes that still report, and whose pods are among the lost ones. @default - none */
  readonly broken?: readonly string[];
}

/** A running kubelet without a CNI reports Ready=False. The node controller sets Unknown for an unreachable one. */
export function isLost(node: KubeObject): boolean {
  return conditionOf(node, "Ready")?.["status"] === "Unknown";
}

/** Whether a node reports a condition in which its kubelet starts no ordinary pod. */
export function isTroubled(node: KubeObject): boolean {
  return troublesOf(node).length > 0;
}

/**
 * Whether a node that still reports has been unable to start a DaemonSet's pods since before it got its latest template,
 * which therefore is not the cause. A DaemonSet keeps its pod there, and counts it against `maxUnavailable`.
 *
 * @param revision the ControllerRevision of that template
 */
export function wasBrokenBefore(node: KubeObject, daemonSet: KubeObject, revision: KubeObject): boolean {
  // A revert updates the revision of the earlier template.
  const { creationTimestamp, managedFields = [] } = revision.metadata;
  const times = [creationTimestamp, ...managedFields.map((entry) => text(entry, "time"))];
  const since = Math.max(...times.map((time) => Date.parse(time ?? "") || 0));
  // The kubelet starts such a pod without a CNI plugin, and the pod may be what installs one.
  const mayCure = (trouble: unknown): boolean =>
    valueAt(daemonSet, "spec.template.spec.hostNetwork") === true &&
    text(trouble, "message").includes("NetworkReady=false");
  return troublesOf(node).some(
    (each) => Date.parse(text(each, "lastTransitionTime")) < since && !mayCure(each),
  );
}

/**
 * Sorts the pods that a workload selects. Those of another controller, and those that have finished, are left out.
 *
 * @param brokenNodes those whose pods count as lost unless they serve. A kubelet under pressure ends each new one at once
 */
export function placePods(
  workload: KubeObject,
  selected: readonly KubeObject[],
  lostNodes: readonly string[],
  brokenNodes: readonly string[] = [],
): PlacedPods {
  const isOwn = ({ metadata: { ownerReferences = [] } }: KubeObject): boolean =>
    ownerReferences.every(({ kind, uid }) =>
      workload.kind === "Deployment" ? kind === "ReplicaSet" : uid === workload.metadata.uid,
    );
  const own = selected.filter(isOwn);
  const broken = brokenNodes.filter((name) => {
    const there = own.filter((pod) => nodeOf(pod) === name);
    return there.length > 0 && !there.some(isServing);
  });
  const { lost = [], others = [] } = Object.groupBy(
    own.filter((pod) => !hasEnded(pod) || broken.includes(nodeOf(pod))),
    (pod) => ([lostNodes, broken].some((names) => names.includes(nodeOf(pod))) ? "lost" : "others"),
  );
  return { lost, others, broken };
}

/** Whether a Deployment, StatefulSet or DaemonSet lacks nothing but its pods on lost nodes, and has others that serve. */
export function isReadyOnReachableNodes(workload: KubeObject, pods: PlacedPods): boolean {
  const lost = countedAsDesired(workload, pods.lost);
  return (
    lost > 0 &&
    isRolledOut(workload, lost) &&
    // The counts may still include a pod that was just deleted.
    pods.others.length >= rolloutOf(workload).desired - lost &&
    pods.others.every((pod) => isServing(pod) && !isOutdated(workload, pod, pods.revision))
  );
}

/**
 * The next pods to delete for a DaemonSet's rollout that lost nodes have stopped. Its controller counts their pods
 * against `maxUnavailable` (pkg/controller/daemon/update.go), which here applies to the reachable nodes instead.
 */
export function stalledPods(
  workload: KubeObject,
  { lost, others, revision, broken = [] }: PlacedPods,
): readonly KubeObject[] {
  if (workload.kind !== "DaemonSet" || text(workload, "spec.updateStrategy.type") !== "RollingUpdate")
    return [];
  // The new version may be why its node is lost, and would then take down one node after another.
  const suspects = lost.filter((pod) => !broken.includes(nodeOf(pod)));
  if (suspects.some((pod) => hasLatestGeneration(workload, pod) && text(pod, "status.startTime") !== ""))
    return [];
  const { isObserved, desired, available } = rolloutOf(workload);
  const field = "spec.updateStrategy.rollingUpdate.maxUnavailable";
  const budget =
    integer(workload, field) ?? Math.ceil((desired * Number.parseInt(text(workload, field), 10)) / 100);
  const isSteady =
    isObserved &&
    others.every(isServing) &&
    Math.min(others.length, available) >= desired - countedAsDesired(workload, lost);
  return isSteady && lost.length >= budget
    ? others.filter((pod) => isOutdated(workload, pod, revision)).slice(0, budget)
    : [];
}

/**
 * Whether a StatefulSet or a `Recreate` Deployment cannot go on with its rollout until its pods on lost nodes are gone.
 * They may still run and write to their volumes, so keelson never forces that.
 */
export function isStoppedByLostPods(workload: KubeObject, { lost, others }: PlacedPods): boolean {
  const { isObserved, desired, updated } = rolloutOf(workload);
  if (!isObserved || desired === 0 || lost.length === 0) return false;
  if (text(workload, "spec.strategy.type") === "Recreate") return updated === 0 && others.length === 0;
  if (!replacesPodsInTurn(workload)) return false;
  if (others.length === 0) return lost.some((pod) => isOutdated(workload, pod));
  // A parallel StatefulSet updates from the highest ordinal down to the first unready pod. An ordered one updates none.
  const isParallel = text(workload, "spec.podManagementPolicy") === "Parallel";
  const stop = isParallel ? Math.max(...lost.map(ordinalOf)) : Infinity;
  return others.some((pod) => isServing(pod) && isOutdated(workload, pod) && ordinalOf(pod) < stop);
}

function replacesPodsInTurn(workload: KubeObject): boolean {
  return (
    workload.kind === "StatefulSet" &&
    text(workload, "spec.updateStrategy.type") !== "OnDelete" &&
    (integer(workload, "spec.updateStrategy.rollingUpdate.partition") ?? 0) === 0 &&
    (valueAt(workload, "spec.updateStrategy.rollingUpdate.maxUnavailable") ?? 1) === 1
  );
}

/** Under memory pressure, the kubelet still admits a DaemonSet's pods (pkg/kubelet/eviction/eviction_manager.go). */
function troublesOf(node: KubeObject): readonly unknown[] {
  return Object.entries({ Ready: "False", DiskPressure: "True", PIDPressure: "True" }).flatMap(
    ([type, status]) => {
      const condition = conditionOf(node, type);
      return text(condition, "status") === status ? [condition] : [];
    },
  );
}

function nodeOf(pod: KubeObject): string {
  return text(pod, "spec.nodeName");
}

function ordinalOf({ metadata }: KubeObject): number {
  return Number(metadata.name.split("-").at(-1));
}

/** How many of the workload's desired replicas these pods on lost nodes stand for. */
function countedAsDesired(workload: KubeObject, lost: readonly KubeObject[]): number {
  if (workload.kind === "StatefulSet") return lost.length;
  // A Deployment has already replaced a pod that is terminating.
  if (workload.kind === "Deployment")
    return lost.filter(({ metadata }) => metadata.deletionTimestamp === undefined).length;
  // A DaemonSet that does not tolerate a lost node's taint no longer wants the pod that it has there.
  const nodes = new Set(lost.map(nodeOf));
  return Math.max(0, nodes.size - (integer(workload, "status.numberMisscheduled") ?? 0));
}

/** The count of updated pods does not tell, because it may include pods that wait on a lost node. */
function isOutdated(workload: KubeObject, pod: KubeObject, revision?: string): boolean {
  const hash = pod.metadata.labels?.["controller-revision-hash"] ?? "";
  if (workload.kind === "StatefulSet") return hash !== text(workload, "status.updateRevision");
  const { existing, updated } = rolloutOf(workload);
  if (updated >= existing) return false;
  return workload.kind === "Deployment" || (hash !== revision && !hasLatestGeneration(workload, pod));
}

function hasLatestGeneration(daemonSet: KubeObject, pod: KubeObject): boolean {
  const latest = daemonSet.metadata.annotations?.["deprecated.daemonset.template.generation"];
  return pod.metadata.labels?.["pod-template-generation"] === latest;
}

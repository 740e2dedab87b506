import type { KubeObject } from "./object.ts";
import { type Field, integer, itemsAt, text } from "./fields.ts";
import { isConditionTrue } from "./readiness-conditions.ts";
import { hasCompletedRollout, rolloutOf } from "./readiness-rollout.ts";

/** The status values of kstatus. `InProgress` may resolve by itself, while `Failed` needs intervention. */
export type Status = "Current" | "InProgress" | "Failed" | "Terminating" | "Unknown";

export interface ObjectStatus {
  readonly status: Status;
  /** The reason for the status, as a clause such as "it is not ready". */
  readonly message: string;
}

interface RuleInput {
  readonly object: KubeObject;
  readonly conditions: readonly Field[];
  readonly now: Date;
}

type Rule = (input: RuleInput) => ObjectStatus;

const scheduleWindowMs = 15_000;
const noDeadline = 2 ** 31 - 1;

/** Rules for kinds that do not use the standard conditions, by group and kind, as in kstatus. */
export const statusRules: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ["Service", service],
  ["Pod", pod],
  ["Secret", always],
  ["ConfigMap", always],
  ["batch/CronJob", always],
  ["policy/PodDisruptionBudget", always],
  ["PersistentVolumeClaim", claim],
  ["apps/StatefulSet", statefulSet],
  ["apps/DaemonSet", daemonSet],
  ["extensions/DaemonSet", daemonSet],
  ["apps/Deployment", deployment],
  ["extensions/Deployment", deployment],
  ["apps/ReplicaSet", replicaSet],
  ["extensions/ReplicaSet", replicaSet],
  ["batch/Job", job],
  ["apiextensions.k8s.io/CustomResourceDefinition", crd],
  ["flagger.app/Canary", canary],
]);

/** Not from kstatus. A Canary's phase does not say which version it refers to, so only the first version is awaited. */
function canary({ object }: RuleInput): ObjectStatus {
  return text(object, "status.lastPromotedSpec") === ""
    ? inProgress(
        `no version has been promoted yet; if the first version never becomes ready, delete Deployment "${text(object, "metadata.name")}-primary" to replace it`,
      )
    : current("a version has been promoted");
}

/**
 * The extra time that a Canary needs to start. Flagger checks once per interval, and twice after the pods are ready.
 */
export function startupTimeoutMs(object: KubeObject): number {
  if (object.kind !== "Canary") return 0;
  return 1000 * (integer(object, "spec.progressDeadlineSeconds") ?? 600) + 2 * canaryIntervalMs(object);
}

/** How often Flagger checks a Canary. It reads a duration such as `1m30s`, and raises it to 10 seconds. */
export function canaryIntervalMs(object: KubeObject): number {
  const interval = text(object, "spec.analysis.interval") || "1m";
  const [whole, minutes = "0", seconds = "0"] = /^(?:(\d+)m)?(?:(\d+)s)?$/u.exec(interval) ?? [];
  return whole === undefined ? 60_000 : 1000 * Math.max(10, 60 * Number(minutes) + Number(seconds));
}

function always(): ObjectStatus {
  return current("it counts as ready as soon as it exists");
}

function service({ object }: RuleInput): ObjectStatus {
  return text(object, "spec.type") === "LoadBalancer" && text(object, "spec.clusterIP") === ""
    ? inProgress("it has no cluster IP yet")
    : current("it is ready");
}

function claim({ object }: RuleInput): ObjectStatus {
  const phase = text(object, "status.phase") || "unknown";
  return phase === "Bound" ? current("it is bound") : inProgress(`it is not bound: ${phase}`);
}

function pod({ object, conditions, now }: RuleInput): ObjectStatus {
  const phase = text(object, "status.phase");
  if (phase === "Succeeded") return current("it has completed");
  if (phase === "Failed") return current("it has terminated with a failure");
  if (phase === "Running") return runningPod(object);
  if (phase === "") return inProgress("no kubelet has reported its status yet");
  if (phase !== "Pending") return { status: "Unknown", message: `its phase is "${phase}"` };
  const scheduled = conditions.find(
    (each) => text(each, "type") === "PodScheduled" && text(each, "status") === "False",
  );
  if (text(scheduled, "reason") !== "Unschedulable") return inProgress("it is pending");
  const created = Date.parse(text(object, "metadata.creationTimestamp"));
  return now.getTime() - scheduleWindowMs < created
    ? inProgress("it is not scheduled yet")
    : failed(`it is unschedulable: ${text(scheduled, "message")}`);
}

function runningPod(object: KubeObject): ObjectStatus {
  if (isConditionTrue(object, "Ready")) return current("it is ready");
  const crashing = itemsAt(object, "status.containerStatuses")
    .filter((each) => text(each, "state.waiting.reason") === "CrashLoopBackOff")
    .map((each) => text(each, "name"));
  return crashing.length > 0
    ? failed(`containers are in CrashLoopBackOff: ${crashing.join(", ")}`)
    : inProgress("it is running but not ready");
}

function deployment({ object, conditions }: RuleInput): ObjectStatus {
  const progress = conditions.filter((each) => text(each, "type") === "Progressing");
  const late = progress.find((each) => text(each, "reason") === "ProgressDeadlineExceeded");
  if (late !== undefined) return failed(text(late, "message") || "it exceeded its progress deadline");
  const { desired, existing, updated, ready, available } = rolloutOf(object);
  return (
    tooFew("pods", existing, desired) ??
    tooFew("updated pods", updated, desired) ??
    surplusOf({ existing, available }, desired) ??
    tooFew("available pods", available, updated) ??
    tooFew("ready pods", ready, desired) ??
    incomplete(object) ??
    current(`all ${desired} pods are available`)
  );
}

/** Without a progress deadline, the controller does not report that a rollout is complete. */
function incomplete(object: KubeObject): ObjectStatus | undefined {
  const deadline = integer(object, "spec.progressDeadlineSeconds") ?? noDeadline;
  if (deadline !== noDeadline && !hasCompletedRollout(object))
    return inProgress("its new pods are not available yet");
  return isConditionTrue(object, "Available") ? undefined : inProgress("it is not available");
}

/** A rolling update keeps the old pods until the new ones are available. */
function surplusOf(pods: { existing: number; available: number }, desired: number): ObjectStatus | undefined {
  const isStalled = pods.existing > desired && pods.available < pods.existing;
  return isStalled ? inProgress("its new pods are not available yet") : tooMany(pods.existing, desired);
}

function replicaSet({ object }: RuleInput): ObjectStatus {
  if (isConditionTrue(object, "ReplicaFailure")) return inProgress("a pod could not be created or deleted");
  const { desired, existing, ready, available } = rolloutOf(object);
  return (
    tooFew("labelled pods", integer(object, "status.fullyLabeledReplicas") ?? 0, desired) ??
    tooFew("available pods", available, desired) ??
    tooFew("ready pods", ready, desired) ??
    tooMany(existing, desired) ??
    current(`all ${desired} pods are available`)
  );
}

function statefulSet({ object }: RuleInput): ObjectStatus {
  if (text(object, "spec.updateStrategy.type") === "OnDelete") {
    return current(
      "it counts as ready, because with the OnDelete update strategy its pods are updated only when you delete them",
    );
  }
  const { desired, existing, updated, ready } = rolloutOf(object);
  const early =
    tooFew("pods", existing, desired) ?? tooFew("ready pods", ready, desired) ?? tooMany(existing, desired);
  if (early !== undefined) return early;
  const partition = integer(object, "spec.updateStrategy.rollingUpdate.partition") ?? -1;
  if (partition !== -1) {
    return (
      tooFew("updated pods", updated, desired - partition) ??
      current("all pods that its rollingUpdate.partition selects are updated")
    );
  }
  const isOneRevision = text(object, "status.currentRevision") === text(object, "status.updateRevision");
  return (
    tooFew("current pods", integer(object, "status.currentReplicas") ?? 0, desired) ??
    (isOneRevision
      ? current(`all ${desired} pods are ready`)
      : inProgress("not all pods have the latest revision"))
  );
}

function daemonSet({ object }: RuleInput): ObjectStatus {
  if (integer(object, "metadata.generation") === undefined)
    return inProgress("metadata.generation is not set");
  if (integer(object, "status.observedGeneration") === undefined) {
    return inProgress("its controller has not observed it yet");
  }
  if (integer(object, "status.desiredNumberScheduled") === undefined)
    return inProgress("status.desiredNumberScheduled is not set yet");
  const { desired, existing, updated, ready, available } = rolloutOf(object);
  return (
    tooFew("pods", existing, desired) ??
    tooFew("updated pods", updated, desired) ??
    tooFew("available pods", available, desired) ??
    tooFew("ready pods", ready, desired) ??
    current(`all ${desired} pods are available`)
  );
}

function job({ object, conditions }: RuleInput): ObjectStatus {
  for (const condition of conditions) {
    if (text(condition, "status") !== "True") continue;
    if (text(condition, "type") === "Complete") return current("it has completed");
    if (text(condition, "type") === "Failed") return failed(text(condition, "message") || "it has failed");
  }
  return text(object, "status.startTime") === ""
    ? inProgress("it has not started")
    : current("it is running");
}

function crd({ conditions }: RuleInput): ObjectStatus {
  for (const condition of conditions) {
    const type = text(condition, "type");
    const status = text(condition, "status");
    const why = text(condition, "message") || text(condition, "reason");
    if (type === "NamesAccepted" && status === "False") return failed(why);
    if (type !== "Established") continue;
    if (status === "True") return current("it is established");
    if (status === "False" && text(condition, "reason") !== "Installing") return failed(why);
  }
  return inProgress("it is not established yet");
}

function tooFew(what: string, have: number, want: number): ObjectStatus | undefined {
  return have < want ? inProgress(`${have} of ${want} ${what}`) : undefined;
}

function tooMany(have: number, want: number): ObjectStatus | undefined {
  return have > want ? inProgress(`${have - want} old pods are pending termination`) : undefined;
}

function current(message: string): ObjectStatus {
  return { status: "Current", message };
}

function inProgress(message: string): ObjectStatus {
  return { status: "InProgress", message };
}

function failed(message: string): ObjectStatus {
  return { status: "Failed", message };
}

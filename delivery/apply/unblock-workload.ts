// Two controllers wait for the broken pods of a bad release, even after their workload has been corrected.
import { hasStatus } from "../../internal/kube/errors.ts";
import { integer, itemsAt, text, valueAt } from "../../internal/kube/model/fields.ts";
import { Job } from "../../internal/kube/model/kinds.ts";
import { keyOf, kindOf } from "../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { isConditionTrue } from "../../internal/kube/model/readiness-conditions.ts";
import { retryOnConflict } from "../api/retry-on-conflict.ts";
import type { Session } from "../api/session.ts";
import { deleteObject } from "../deletion/prune.ts";
import { isOwnedBy, podsOf } from "../health/pods.ts";
import { poll } from "../health/poll.ts";
import { findSameObject } from "../health/wait-for-deletion.ts";
import { containsValue } from "../plan/up-to-date.ts";

/** Why a container waits that will not run with its present spec. */
const hopeless = [
  "ErrImagePull",
  "ImagePullBackOff",
  "InvalidImageName",
  "CreateContainerConfigError",
  "CrashLoopBackOff",
];

/** What `unblockWorkload` may delete for a live workload, for a preview. Undefined if there is nothing. */
export function describeUnblocking(live: KubeObject): string | undefined {
  if (hasUnreadyPods(live)) return "replaces its unready pods if they have an earlier version";
  return hasExclusiveJob(live)
    ? "deletes its active Job if that has an earlier version and cannot run"
    : undefined;
}

/** Deletes the broken pods or the broken Job of an earlier version that hold up a workload, which has just been applied. */
export async function unblockWorkload(session: Session, live: KubeObject, timeoutMs: number): Promise<void> {
  if (describeUnblocking(live) === undefined) return;
  try {
    await retryOnConflict(session, `replace the broken pods of ${nameOf(live)}`, async () => {
      const stuck = await (hasUnreadyPods(live)
        ? stuckPods(session, live, timeoutMs)
        : stuckJobs(session, live));
      for (const each of stuck) await deleteObject(session, each);
    });
  } catch (error) {
    if (!hasStatus(error, 403)) throw error;
    const kind = hasUnreadyPods(live) ? "pod" : "job";
    const message = `keelson is not permitted to replace a broken ${kind} of an earlier version. If one holds up the release, run \`kubectl delete ${kind} <name> -n ${live.metadata.namespace ?? ""}\``;
    session.emit({ type: "warning", object: keyOf(live), message });
  }
}

function hasUnreadyPods(live: KubeObject): boolean {
  return (
    kindOf(live) === "apps/StatefulSet" &&
    text(live, "spec.updateStrategy.type") !== "OnDelete" &&
    (integer(live, "status.readyReplicas") ?? 0) < (integer(live, "status.replicas") ?? 0)
  );
}

function hasExclusiveJob(live: KubeObject): boolean {
  return (
    kindOf(live) === "batch/CronJob" &&
    text(live, "spec.concurrencyPolicy") === "Forbid" &&
    itemsAt(live, "status.active").length > 0
  );
}

/** @see https://kubernetes.io/docs/concepts/workloads/controllers/statefulset/#forced-rollback */
async function stuckPods(
  session: Session,
  set: KubeObject,
  timeoutMs: number,
): Promise<readonly KubeObject[]> {
  const revision = await updateRevisionOf(session, set, timeoutMs);
  const isUpdated = (pod: KubeObject): boolean =>
    pod.metadata.labels?.["controller-revision-hash"] === revision;
  const unready = (await podsOf(session, set)).filter(
    (pod) => isOwnedBy(pod, set) && !isConditionTrue(pod, "Ready"),
  );
  // The new version may be the broken one, and must then not reach more pods.
  if (unready.some(isUpdated) && revision !== text(set, "status.currentRevision")) return [];
  const first =
    (integer(set, "spec.ordinals.start") ?? 0) +
    (integer(set, "spec.updateStrategy.rollingUpdate.partition") ?? 0);
  return unready.filter((pod) => !isUpdated(pod) && Number(pod.metadata.name.split("-").at(-1)) >= first);
}

async function updateRevisionOf(session: Session, set: KubeObject, timeoutMs: number): Promise<string> {
  let observed: KubeObject | undefined;
  await poll(session, {
    what: `the new revision of ${nameOf(set)}`,
    deadlineMs: timeoutMs,
    check: async () => {
      observed = await findSameObject(session, set);
      const isObserved =
        (integer(observed, "status.observedGeneration") ?? 0) >= (set.metadata.generation ?? 0);
      return isObserved ? [] : ["its controller has not observed it yet"];
    },
  });
  return text(observed, "status.updateRevision");
}

async function stuckJobs(session: Session, cronJob: KubeObject): Promise<readonly KubeObject[]> {
  const podSpec = valueAt(cronJob, "spec.jobTemplate.spec.template.spec");
  const stuck: KubeObject[] = [];
  for (const active of itemsAt(cronJob, "status.active")) {
    const job = await session.api.get(Job, { ...cronJob.metadata, name: text(active, "name") });
    if (job === undefined || containsValue(valueAt(job, "spec.template.spec"), podSpec)) continue;
    const pods = (await podsOf(session, job)).filter((pod) => text(pod, "status.phase") !== "Failed");
    if (pods.length > 0 && pods.every(cannotRun)) stuck.push(job);
  }
  return stuck;
}

function cannotRun(pod: KubeObject): boolean {
  const containers = itemsAt(pod, "status.containerStatuses");
  const all = [...itemsAt(pod, "status.initContainerStatuses"), ...containers];
  return (
    containers.every((each) => valueAt(each, "state.running") === undefined) &&
    all.some((each) => hopeless.includes(text(each, "state.waiting.reason")))
  );
}

import { KeelsonError } from "../../internal/errors.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import type { Inventory } from "../inventory/apply-set.ts";
import { canaryVerdict } from "./canary-verdict.ts";
import { text, valueAt } from "../../internal/kube/model/fields.ts";
import { findAllLive, readSet } from "../inventory/live-state.ts";
import { kindOf, describeCommand, keyOf } from "../../internal/kube/model/object-id.ts";
import { readStatuses, type StatusOf } from "./lost-nodes.ts";
import type { PodWatch } from "./pod-watch.ts";
import { poll } from "./poll.ts";
import type { Session } from "../api/session.ts";
import type { ObjectStatus } from "../../internal/kube/model/readiness-rules.ts";
import { statusOf } from "../../internal/kube/model/readiness.ts";
import { isJob, resultOf } from "../../internal/kube/model/job.ts";

/** Follows the checks of an apply's waits. */
export interface WaitObserver {
  /** Whether the same release has already waited for this object in vain. */
  isCheckedOnce(object: KubeObject): boolean;
  /** @throws KeelsonError KEELSON_RELEASE_FAILED if an object that is checked once is not ready */
  observe(object: KubeObject, status: ObjectStatus): void;
}

interface ReadinessWait {
  readonly inventory: Inventory;
  readonly timeoutMs: number;
  readonly awaited: WaitObserver;
  readonly pods: PodWatch;
}

/**
 * Waits until these members of a set are ready, their Jobs have completed and their canaries are promoted.
 *
 * @throws KeelsonError KEELSON_RELEASE_FAILED as soon as one has failed, KEELSON_TIMEOUT, KEELSON_API_UNAVAILABLE
 */
export async function waitUntilReady(
  session: Session,
  objects: readonly KubeObject[],
  { inventory, timeoutMs, awaited: observer, pods }: ReadinessWait,
): Promise<void> {
  const began = performance.now();
  const awaited = objects.filter((object) => !isExemptFromWait(object));
  const crds = new Map<string, KubeObject>();
  await poll(session, {
    what: `app "${inventory.namespace}/${inventory.name}" to become ready`,
    deadlineMs: timeoutMs,
    pods,
    check: async () => {
      const { members } = await readSet(session, inventory, { crds });
      // Another app in the same Namespace may have adopted it since it was applied.
      const shared = awaited.filter((each) => each.kind === "Namespace" && !members.has(keyOf(each)));
      const live = new Map(members);
      for (const namespace of await findAllLive(session, shared)) live.set(keyOf(namespace), namespace);
      const present = awaited.flatMap((object) => live.get(keyOf(object)) ?? []);
      const statusOfLive = await readStatuses(session, present, { continuesRollouts: true });
      const checked = awaited.map((object) => {
        const waitedMs = observer.isCheckedOnce(object) ? Infinity : performance.now() - began;
        return { object, ...readinessOf(object, live, waitedMs, statusOfLive) };
      });
      for (const { object, ...status } of checked) observer.observe(object, status);
      return checked.flatMap(({ object, status, message }) => {
        if (status === "Failed") throw releaseFailedError(session, object, message);
        return status === "Current" ? [] : [{ object, why: message }];
      });
    },
  });
}

/**
 * Waits until Flagger has promoted the latest version of the Canaries among these objects, which need not be in a set.
 *
 * @throws the errors of `waitUntilReady`
 */
export async function waitForPromotions(
  session: Session,
  objects: readonly KubeObject[],
  timeoutMs: number,
): Promise<void> {
  const began = performance.now();
  for (const canary of objects.filter((object) => kindOf(object) === "flagger.app/Canary")) {
    const [apiVersion = "", kind = "", name = ""] = ["apiVersion", "kind", "name"].map((field) =>
      text(canary, `spec.targetRef.${field}`),
    );
    await poll(session, {
      what: `${nameOf(canary)} to be promoted`,
      deadlineMs: timeoutMs,
      check: async () => {
        const live = await findAllLive(session, [
          canary,
          { apiVersion, kind, metadata: { ...canary.metadata, name } },
        ]);
        const { status, message } = readinessOf(
          canary,
          new Map(live.map((each) => [keyOf(each), each])),
          performance.now() - began,
        );
        if (status === "Failed") throw releaseFailedError(session, canary, message);
        return status === "Current" ? [] : [`${nameOf(canary)}: ${message}`];
      },
    });
  }
}

/**
 * Waits until these live workloads, which need not be in a set, have replaced their pods.
 *
 * @throws the errors of `waitUntilReady`
 */
export async function waitForRollouts(
  session: Session,
  workloads: readonly KubeObject[],
  timeoutMs: number,
): Promise<void> {
  const awaited = workloads.filter((each) => !isExemptFromWait(each));
  await poll(session, {
    what: "the rollout to finish",
    deadlineMs: timeoutMs,
    check: async () =>
      (await findAllLive(session, awaited)).flatMap((live) => {
        const { status, message } = statusOf(live);
        if (status === "Failed") throw releaseFailedError(session, live, message);
        return status === "Current" ? [] : [{ object: live, why: message }];
      }),
  });
}

/** The error for an object that has failed while a release waits for it. */
export function releaseFailedError(session: Session, object: KubeObject, why: string): KeelsonError {
  if (isJob(object)) return jobFailedError(session, object, why);
  return new KeelsonError(
    "KEELSON_RELEASE_FAILED",
    `Cannot complete the release on cluster "${session.cluster}": ${nameOf(object)} has failed: ${session.mask(why)}`,
    {
      fix: `Run \`${describeCommand(object)}\` to find the cause, then deploy a corrected or the previous version`,
    },
  );
}

/** The error for a failed Job that a release waits for. */
export function jobFailedError({ cluster, mask }: Session, job: KubeObject, problem: string): KeelsonError {
  const { name, namespace = "" } = job.metadata;
  return new KeelsonError(
    "KEELSON_RELEASE_FAILED",
    `Cannot complete the release on cluster "${cluster}": ${nameOf(job)} has failed: ${mask(problem)}`,
    {
      fix: `Run \`kubectl logs job/${name} -n ${namespace}\` to find the cause, then run the same command again, which reruns the Job`,
    },
  );
}

function readinessOf(
  object: KubeObject,
  members: ReadonlyMap<string, KubeObject>,
  waitedMs: number,
  statusOfLive: StatusOf = statusOf,
): ObjectStatus {
  const key = keyOf(object);
  const live = members.get(key);
  if (live === undefined) return { status: "InProgress", message: "it does not exist" };
  if (key.startsWith("flagger.app/Canary ")) return canaryVerdict(live, [...members.values()], waitedMs);
  const judgement = statusOfLive(live);
  // kstatus is content with a Job that runs and a Pod that has failed.
  if (key.startsWith("Pod ") && text(live, "status.phase") === "Failed")
    return { ...judgement, status: "Failed" };
  const isRunning = isJob(live) ? resultOf(live) === undefined : isRunningSparkJob(live);
  return isRunning && judgement.status === "Current" ? { ...judgement, status: "InProgress" } : judgement;
}

/**
 * A Spark job runs before it fails, so only its completion counts. A streaming application never completes: it restarts
 * always, or has a health rule of its own.
 */
function isRunningSparkJob(live: KubeObject): boolean {
  return (
    keyOf(live).startsWith("sparkoperator.k8s.io/SparkApplication ") &&
    text(live, "status.applicationState.state") === "RUNNING" &&
    text(live, "spec.restartPolicy.type") !== "Always" &&
    live.metadata.annotations?.["keelson.dev/ready-when"] === undefined
  );
}

/** What the app itself pauses does not become ready. The annotation is the one that the "objects" engine honours. */
export function isExemptFromWait(object: KubeObject): boolean {
  return (
    object.metadata.annotations?.["pulumi.com/skipAwait"] === "true" ||
    ["spec.paused", "spec.suspend"].some((path) => valueAt(object, path) === true)
  );
}

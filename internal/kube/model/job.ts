// When a Job has finished, and when two manifests describe the same run of it.
import { jobRevisionAnnotation } from "../../names/platform-constants.ts";
import { conditionsOf, integer, text } from "./fields.ts";
import { keyOf, kindOf } from "./object-id.ts";
import type { KubeObject } from "./object.ts";

/** The fields whose change needs a new Job (`ValidateJobSpecUpdate` in pkg/apis/batch/validation/validation.go). */
export const immutableJobFields = [
  "template",
  "completions",
  "completionMode",
  "selector",
  "podFailurePolicy",
  "backoffLimitPerIndex",
  "managedBy",
  "successPolicy",
].map((name) => `spec.${name}`);

/** The field after whose delay Kubernetes deletes a finished Job. */
export const ttlField = "spec.ttlSecondsAfterFinished";

export function isJob(object: KubeObject): boolean {
  return kindOf(object) === "batch/Job";
}

/** How a Job or Pod has ended: `problem` says why it failed. Undefined while it has not finished. */
export function resultOf(live: KubeObject): { readonly problem?: string } | undefined {
  const met = (conditionsOf(live) ?? []).filter((each) => text(each, "status") === "True");
  const failed = met.find((each) => text(each, "type") === "Failed");
  const phase = text(live, "status.phase");
  if (failed !== undefined || phase === "Failed")
    return { problem: text(failed, "message") || text(live, "status.message") || "it exited with an error" };
  return phase === "Succeeded" || met.some((each) => text(each, "type") === "Complete") ? {} : undefined;
}

export function hasSucceeded(live: KubeObject): boolean {
  const result = resultOf(live);
  return result !== undefined && result.problem === undefined;
}

export function hasFailed(live: KubeObject): boolean {
  return resultOf(live)?.problem !== undefined;
}

/** Whether a live Job has a pod at work. One that cannot start does not count. */
export function isRunning(live: KubeObject): boolean {
  return isJob(live) && (integer(live, "status.ready") ?? 0) > 0;
}

/** A Job's key without the hash that tells its versions apart. */
export function taskOf(key: string): string {
  return key.replace(/-[0-9a-f]{8}$/u, "");
}

/** The revision that a Job declares. keelson's own Jobs do, so that a better pod template does not run them again. */
export function declaredRevision({ metadata }: KubeObject): string | undefined {
  return metadata.annotations?.[jobRevisionAnnotation];
}

/** Whether an earlier Job of the same name has a declared revision. Older versions of keelson wrote only the name. */
export function hasRevision(earlier: KubeObject, revision: string): boolean {
  return (declaredRevision(earlier) ?? revision) === revision;
}

/** Whether an object is another version of one of keelson's Jobs. */
export function isVersionOf(other: KubeObject, job: KubeObject): boolean {
  if (declaredRevision(job) === undefined) return false;
  return keyOf(other) !== keyOf(job) && taskOf(keyOf(other)) === taskOf(keyOf(job));
}

/** Whether a live Job is an unfinished earlier version of one of keelson's Jobs, which must not run beside it. */
export function isSupersededBy(live: KubeObject, job: KubeObject): boolean {
  return isVersionOf(live, job) && resultOf(live) === undefined;
}

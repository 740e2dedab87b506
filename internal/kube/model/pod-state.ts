import { text } from "./fields.ts";
import type { KubeObject } from "./object.ts";
import { isConditionTrue } from "./readiness-conditions.ts";

/** Whether a pod is ready and not stopping. */
export function isServing(pod: KubeObject): boolean {
  return pod.metadata.deletionTimestamp === undefined && isConditionTrue(pod, "Ready");
}

/** Whether a pod has succeeded or failed, so that it never runs again. */
export function hasEnded(pod: KubeObject): boolean {
  return ["Failed", "Succeeded"].includes(text(pod, "status.phase"));
}

import type { KubeObject } from "../../internal/kube/model/object.ts";
import { conditionsOf, text, valueIn } from "../../internal/kube/model/fields.ts";
import { appliedAt } from "../../internal/kube/model/readiness-health.ts";
import { canaryIntervalMs, type ObjectStatus } from "../../internal/kube/model/readiness-rules.ts";

/**
 * Flagger's verdict on the version that was last applied. A Canary's phase does not name a version, so it counts only
 * if it is newer than the last change of its target. Flagger ignores some changes, such as a return to the promoted
 * version, so a Canary that has not reacted after two intervals has nothing to analyse.
 */
export function canaryVerdict(
  canary: KubeObject,
  members: readonly KubeObject[],
  waitedMs: number,
): ObjectStatus {
  const phase = text(canary, "status.phase");
  if (!["Initialized", "Succeeded", "Failed"].includes(phase))
    return { status: "InProgress", message: `its analysis is in phase ${phase || "Initializing"}` };
  const changed = Math.max(0, ...members.filter((each) => isWatched(canary, each)).map(appliedAt));
  if (changed > phaseSince(canary)) {
    if (waitedMs < 2 * canaryIntervalMs(canary))
      return { status: "InProgress", message: "Flagger has not noticed the new version yet" };
    // After a return to the promoted version, the phase stays Failed.
    if (
      phase !== "Failed" ||
      text(canary, "status.lastAppliedSpec") === text(canary, "status.lastPromotedSpec")
    )
      return { status: "Current", message: "the change needs no analysis" };
  }
  return phase === "Failed"
    ? { status: "Failed", message: "its analysis failed, and Flagger has rolled the new version back" }
    : { status: "Current", message: "the version has been promoted" };
}

/**
 * When a Canary entered its phase. While it is Failed, Flagger renews `status.lastTransitionTime` in every interval
 * (`shouldAdvance` in pkg/controller/scheduler.go), but not the condition.
 */
function phaseSince(canary: KubeObject): number {
  const promoted = conditionsOf(canary)?.find((each) => text(each, "type") === "Promoted");
  return Date.parse(text(promoted, "lastUpdateTime") || text(canary, "status.lastTransitionTime"));
}

/** Whether a change of this object starts an analysis: it is the target, or a ConfigMap or Secret that the target uses. */
function isWatched(canary: KubeObject, { kind, metadata: { name, namespace } }: KubeObject): boolean {
  if (namespace !== canary.metadata.namespace) return false;
  if (kind === text(canary, "spec.targetRef.kind")) return name === text(canary, "spec.targetRef.name");
  return valueIn(canary, ["status", "trackedConfigs", `${kind.toLowerCase()}/${name}`]) !== undefined;
}

// While a release replaces pods, the old and the new ones run side by side, and both must keep their clients and servers.
import { stableJson } from "../../validation/stable-json.ts";
import { isKeelsons } from "./autoscaling.ts";
import { integer, text, valueAt } from "./fields.ts";
import { keyOf, kindOf } from "./object-id.ts";
import type { KubeObject } from "./object.ts";
import { statusOf } from "./readiness.ts";
import { guards } from "./restrictions.ts";
import {
  allowsMore,
  copyOf,
  directionsOf,
  isAllowList,
  limitedTo,
  openServer,
} from "./transition-policies.ts";

/** One object of an app, before and after a release. */
export interface Change {
  /** As the cluster has it. Undefined for a new object. */
  readonly before: KubeObject | undefined;
  /** As the release declares it. Undefined if the release deletes it. */
  readonly after: KubeObject | undefined;
  /** False if the manifest is known to be the same as before. */
  readonly isChanged: boolean;
}

/** The steps around a rollout. Objects that the release drops are deleted after all of them. */
export interface Transition {
  /** Restrictions that the release drops, and that the new pods would not meet. They are deleted first. */
  readonly lifted: readonly KubeObject[];
  /** Policies that exist only during the rollout, and allow what the old pods need. */
  readonly temporary: readonly KubeObject[];
  /** The workloads and Canaries that must be ready, and whose old pods must be gone, before the last step. */
  readonly awaited: readonly KubeObject[];
  /** Objects that are applied last, because the old pods would not work with them. */
  readonly deferred: readonly KubeObject[];
}

const workloadKinds = ["apps/Deployment", "apps/StatefulSet", "apps/DaemonSet", "flagger.app/Canary"];
const restrictionKinds = ["security.istio.io/PeerAuthentication", "security.istio.io/AuthorizationPolicy"];

/** Plans the steps that keep clients connected. Undefined if no running pod is replaced, or none could lose a connection. */
export function planTransition(changes: readonly Change[]): Transition | undefined {
  const workloads = changes.filter(({ before, after }) => isWorkload(after ?? before));
  const retires = workloads.some(({ before, after }) => after === undefined && isServing(before));
  // A run that failed has left its rollouts unfinished, and its new workloads unready.
  const successors = workloads.filter(({ before, after }) => retires && after && !isReady(before));
  const replaced = workloads.filter(
    ({ before, after, isChanged }) =>
      after &&
      isServing(before) &&
      (isChanged || hasOldPods(before) || workloads.some((each) => isNewTarget(each, after))),
  );
  const awaited = [...new Set([...successors, ...replaced])].flatMap(({ after }) => after ?? []);
  if (awaited.length === 0) return undefined;
  const running = workloads.flatMap(({ before, after }) => (before && after ? [before] : []));
  const guardsRunning = (policy: KubeObject): boolean => running.some((each) => guards(policy, each));
  const added = changes.flatMap(({ before, after }) => (before === undefined && after ? [after] : []));
  const dropped = changes.flatMap(({ before, after }) => (after === undefined && before ? [before] : []));
  const hasSuccessor = successors.length > 0;
  const lifted = dropped.filter(isRestriction).filter(guardsRunning);
  const temporary = [
    ...changes.flatMap(narrowedPolicy),
    ...[...added, ...dropped].filter(isLinkerdServer).filter(guardsRunning).flatMap(openServer),
    ...changes.flatMap((change) => narrowedServer(change, changes)),
  ];
  const deferred = [
    ...added.filter(isRestriction).filter(guardsRunning),
    ...(hasSuccessor ? changes.flatMap(redirectedService) : []),
  ];
  const isNeeded =
    hasSuccessor || dropped.some(isAllowList) || [lifted, temporary, deferred].flat().length > 0;
  return isNeeded ? { lifted, temporary, awaited, deferred } : undefined;
}

/** Whether an object runs pods that serve until they are replaced. */
export function isWorkload(object: KubeObject | undefined): boolean {
  return object !== undefined && workloadKinds.includes(kindOf(object));
}

/** Whether an object makes a mesh refuse clients that have no proxy. */
export function isRestriction(object: KubeObject): boolean {
  return restrictionKinds.includes(kindOf(object)) && isKeelsons(object);
}

/** Whether a live workload still has pods of an earlier version, because not all of its new ones are ready. */
export function isStuck(live: KubeObject): boolean {
  return (
    hasOldPods(live) && (integer(live, "status.readyReplicas") ?? 0) < (integer(live, "status.replicas") ?? 0)
  );
}

function isLinkerdServer(object: KubeObject): boolean {
  return kindOf(object) === "policy.linkerd.io/Server" && isKeelsons(object);
}

function isReady(live: KubeObject | undefined): boolean {
  return live !== undefined && statusOf(live).status === "Current";
}

function hasOldPods(live: KubeObject | undefined): boolean {
  return (
    (integer(live, "status.updatedReplicas") ?? 0) < (integer(live, "status.replicas") ?? 0) ||
    text(live, "status.lastAppliedSpec") !== text(live, "status.lastPromotedSpec")
  );
}

/** A new version changes the Deployment that a Canary copies, and not the Canary. */
function isNewTarget({ after, isChanged }: Change, canary: KubeObject): boolean {
  const { name, namespace } = after?.metadata ?? {};
  const isTarget =
    after?.kind === text(canary, "spec.targetRef.kind") && name === text(canary, "spec.targetRef.name");
  return isChanged && isTarget && namespace === canary.metadata.namespace;
}

/** Whether a live workload has ready pods. A Canary stands for the primary pods, which Flagger creates. */
export function isServing(live: KubeObject | undefined): boolean {
  const ready = integer(live, "status.readyReplicas") ?? integer(live, "status.numberReady") ?? 0;
  return ready > 0 || text(live, "status.lastPromotedSpec") !== "";
}

function narrowedPolicy({ before, after, isChanged }: Change): readonly KubeObject[] {
  if (!isChanged || !before || !after || !isAllowList(before)) return [];
  const old = limitedTo(before, directionsOf(after));
  return allowsMore(old, after) ? [copyOf(old)] : [];
}

/** A Linkerd Server that gets another port, or whose MeshTLSAuthentication of the same name loses a client. */
function narrowedServer({ before, after }: Change, changes: readonly Change[]): readonly KubeObject[] {
  if (!before || !after || !isLinkerdServer(before)) return [];
  if (valueAt(before, "spec.port") !== valueAt(after, "spec.port"))
    return [copyOf(before), ...openServer(copyOf(before))];
  const key = keyOf({ ...before, kind: "MeshTLSAuthentication" });
  const clients = changes.find((each) => each.before && keyOf(each.before) === key);
  return clients?.before && clients.after && allowsMore(clients.before, clients.after)
    ? openServer(before)
    : [];
}

/** A headless Service is left out, because the new pods may need it to find each other. */
function redirectedService({ before, after }: Change): readonly KubeObject[] {
  if (!before || !after || kindOf(after) !== "Service" || text(before, "spec.clusterIP") === "None")
    return [];
  const [old, next] = [before, after].map((each) => stableJson(valueAt(each, "spec.selector") ?? {}));
  return old === next ? [] : [after];
}

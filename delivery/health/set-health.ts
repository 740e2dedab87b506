import type { KubeObject } from "../../internal/kube/model/object.ts";
import { compareStrings } from "../../internal/validation/stable-json.ts";
import type { SetRecord } from "../inventory/apply-set.ts";
import { appliedDigest, releaseDigest } from "../inventory/digest.ts";
import { isLeaving } from "../inventory/siblings.ts";
import { valueAt } from "../../internal/kube/model/fields.ts";
import type { Service } from "../../internal/kube/model/kinds.ts";
import { isLoadBalancerService, loadBalancerAddressOf } from "./load-balancer.ts";
import type { StatusOf } from "./lost-nodes.ts";
import { isHook } from "../hooks.ts";
import { groupOf, keyOf } from "../../internal/kube/model/object-id.ts";
import type { ObjectStatus, Status } from "../../internal/kube/model/readiness-rules.ts";
import { statusOf } from "../../internal/kube/model/readiness.ts";

/** The health of one object of a set. */
export interface ObjectHealth {
  /** The object's group, kind, namespace and name, such as `apps/Deployment shop/web`. */
  readonly object: string;
  readonly status: Status | "Paused";
  readonly message: string;
  /** The IP address or host name of a LoadBalancer Service, once it has one. */
  readonly loadBalancer?: string;
}

/** The health of a set. `progressing` may resolve by itself, while `failed` needs intervention. */
export interface SetHealth {
  readonly state: "healthy" | "progressing" | "failed";
  /** The release digest of the live members. */
  readonly release: string;
  /** Why the set is not healthy. */
  readonly reasons: readonly string[];
  readonly objects: readonly ObjectHealth[];
  /** The members that wait for another set to apply them. They do not count. @default - none */
  readonly leaving?: readonly string[];
}

/**
 * A set is healthy if its members are exactly the expected release and their controllers have reconciled them. An empty
 * set, a status of an older generation, objects of another release and paused objects are unhealthy, whatever their
 * conditions say.
 */
export function evaluateSetHealth(
  members: readonly KubeObject[],
  wantedRelease: string,
  statusOfLive: StatusOf = statusOf,
  finishedJobs: SetRecord["jobs"] = new Map(),
): SetHealth {
  // Hooks come and go, so they do not count, unless an older keelson applied them as part of this very release.
  const hasOldHooks = members.some(isHook) && releaseDigest(members.map(appliedDigest)) === wantedRelease;
  const isExpiring = (member: KubeObject): boolean =>
    member.metadata.deletionTimestamp !== undefined && finishedJobs.has(keyOf(member));
  const leaving = members.filter(isLeaving).map(keyOf);
  const counted = members.filter(
    (member) => (hasOldHooks || !isHook(member)) && !isExpiring(member) && !isLeaving(member),
  );
  const present = new Set(counted.map(keyOf));
  const expired = [...finishedJobs].flatMap(([key, { digest }]) => (present.has(key) ? [] : [digest]));
  const release = releaseDigest([...counted.map(appliedDigest), ...expired]);
  const problems = [
    ...(members.length + expired.length === 0 ? ["the app has no objects in the cluster"] : []),
    ...(release === wantedRelease ? [] : ["some objects are missing or belong to another release"]),
  ];
  return {
    ...evaluateObjects(counted, statusOfLive, problems),
    release,
    ...(leaving.length > 0 && { leaving }),
  };
}

/** The health of some live objects. `problems` are further reasons why they are not healthy. */
export function evaluateObjects(
  live: readonly KubeObject[],
  statusOfLive: StatusOf = statusOf,
  problems: readonly string[] = [],
): Omit<SetHealth, "release"> {
  const objects = live.map((member) => healthOf(member, statusOfLive(member)));
  const bad = objects.filter(({ status }) => status !== "Current");
  const reasons = [
    ...problems,
    ...bad.map(({ object, status, message }) => `${object} is ${status}: ${message}`),
  ];
  const hasFailed = bad.some(({ status }) => status === "Failed");
  return { state: stateOf(reasons.length > 0, hasFailed), reasons, objects };
}

/** The one warning about the objects that were unhealthy before a run; undefined if none of these was. */
export function illHealthWarning(
  objects: readonly ObjectHealth[],
): Pick<ObjectHealth, "object" | "message"> | undefined {
  const [first, ...others] = objects
    .filter(({ status }) => status !== "Current" && status !== "Paused")
    .sort((left, right) => compareStrings(left.object, right.object));
  if (first === undefined) return undefined;
  const more = others.length === 0 ? "" : `, like ${others.length} more of the app's objects`;
  const message = `it was not ready before this run (${first.message})${more}. Run \`keelson doctor\` to find the cause`;
  return { object: first.object, message };
}

function stateOf(hasReasons: boolean, hasFailed: boolean): SetHealth["state"] {
  if (!hasReasons) return "healthy";
  return hasFailed ? "failed" : "progressing";
}

function healthOf(member: KubeObject, { status, message }: ObjectStatus): ObjectHealth {
  const object = keyOf(member);
  const address = isLoadBalancerService(member) && loadBalancerAddressOf((member as Service).status);
  return status === "Current" && isPaused(member)
    ? { object, status: "Paused", message: "applied changes will not roll out until it is resumed" }
    : { object, status, message, ...address };
}

/** A paused rollout has the same conditions as a finished one. */
function isPaused(object: KubeObject): boolean {
  const group = groupOf(object.apiVersion);
  if (group === "batch" && object.kind === "Job") return valueAt(object, "spec.suspend") === true;
  return object.kind !== "CronJob" && valueAt(object, "spec.paused") === true;
}

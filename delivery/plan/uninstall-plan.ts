/** Decides whether the delete hooks of a Helm release run. They may destroy data, so any doubt keeps them from running. */
import type { Problem } from "../../internal/errors.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { type Inventory, partOfLabel, setId } from "../inventory/apply-set.ts";
import { findLosses, type IsLeaving, type Loss } from "../deletion/data-loss.ts";
import { type DeleteHookRecord, holdsRecord, recordIn } from "../inventory/delete-hook-records.ts";
import { resolveDeleteHooks } from "../inventory/desired.ts";
import { appliedDigest } from "../inventory/digest.ts";
import { valueAt } from "../../internal/kube/model/fields.ts";
import { batchOf, foreignProblems, type HookBatch } from "./hook-plan.ts";
import { chartOf, helmReleaseIdOf, helmReleaseOf } from "../hooks.ts";
import type { Leftover } from "../deletion/leftovers.ts";
import { findAllLive, type LiveState } from "../inventory/live-state.ts";
import { appliersOf, isAppliedBy } from "../inventory/membership.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { isFoundation } from "../../internal/kube/model/order-rules.ts";
import { allowsDeletion, isKept } from "../../internal/kube/model/retention.ts";
import type { Session } from "../api/session.ts";

/** The removal of a Helm release whose delete hooks run. */
export interface Uninstall {
  /** The live Secret that holds `record`. */
  readonly secret: KubeObject;
  readonly record: DeleteHookRecord;
  /** Empty if an earlier run has completed them. */
  readonly pre: HookBatch;
  readonly post: HookBatch;
}

export interface UninstallPlan {
  readonly due: readonly Uninstall[];
  /** The Secrets of the releases that are removed without their hooks, each with a warning. */
  readonly skipped: readonly { readonly secret: KubeObject; readonly warning: string }[];
  /** Why the removal must not start. */
  readonly problems: readonly Problem[];
}

export interface UninstallOptions {
  /** Removes all Helm releases, or those with these names, without running their delete hooks. @default false */
  readonly skipDeleteHooks?: boolean | readonly string[];
  /** Whether delete hooks may run although their chart has data that is protected. @default false */
  readonly allowRemoval?: boolean;
  /**
   * The objects of each release that may be on the cluster. Only their delete hooks run.
   * @default - the hooks are read from the cluster, so whoever may write Secrets next to the inventory chooses them
   */
  readonly deployed?: (() => Promise<readonly (readonly KubeObject[])[]>) | undefined;
  /** The namespace of those objects that do not set one. @default - the inventory's namespace */
  readonly namespace?: string;
}

export interface UninstallInput extends UninstallOptions {
  readonly inventory: Inventory;
  readonly seen: Pick<LiveState, "parent" | "members">;
  readonly leftovers: readonly Leftover[];
  /** What the set has afterwards. */
  readonly wanted: readonly KubeObject[];
  /** Whether another set takes over a member first. @default - none does */
  readonly isTakenOver?: ((member: KubeObject) => boolean) | undefined;
  readonly isLeaving?: IsLeaving | undefined;
}

/** The Secret has this instead of its digest once the pre-delete hooks have succeeded. Applying it again resets that. */
export const uninstalling = "uninstalling";

/** How to remove a release without its hooks. */
export function skipFix(secret: KubeObject): string {
  return `To remove the chart without its delete hooks, set KEELSON_SKIP_DELETE_HOOKS=${helmReleaseOf(secret)} for one run (skipDeleteHooks in keelson/delivery)`;
}

/** Plans the delete hooks of the Helm releases that a set loses. It only reads. */
export async function planUninstalls(session: Session, input: UninstallInput): Promise<UninstallPlan> {
  const due: Uninstall[] = [];
  const skipped: UninstallPlan["skipped"][number][] = [];
  const problems: Problem[] = [];
  for (const { object: secret, mayMove } of input.leftovers) {
    // A release that stays has only lost its delete hooks.
    if (
      !holdsRecord(secret) ||
      input.wanted.some((each) => helmReleaseIdOf(each) === helmReleaseIdOf(secret))
    )
      continue;
    const unwanted = whyUnwanted(secret, input);
    // The chart stays, and so do its hooks.
    if (mayMove === true && unwanted === undefined) continue;
    const record = unwanted === undefined ? await trustedRecord(session, secret, input) : recordIn(secret);
    if (record === undefined) {
      const warning = `the delete hooks of Helm release "${helmReleaseOf(secret)}" do not run, because the app's last known releases do not have them. If you never deployed that chart, find out who wrote this Secret`;
      skipped.push({ secret, warning });
      continue;
    }
    const decision = unwanted ?? (await decide(session, secret, record, input));
    if (typeof decision === "string") {
      const names = [...new Set(record.hooks.map(nameOf))].join(", ");
      const warning = `the delete hooks of Helm release "${helmReleaseOf(secret)}" (${names}) do not run, because ${decision}`;
      skipped.push({ secret, warning });
      continue;
    }
    const hooks = record.hooks.map((object) => ({
      key: keyOf(object),
      object,
      digest: appliedDigest(object),
      isExpected: false,
    }));
    const pre = batchOf(appliedDigest(secret) === uninstalling ? [] : hooks, "pre-delete");
    due.push({ secret, record, pre, post: batchOf(hooks, "post-delete") });
    problems.push(...decision);
  }
  return { due, skipped, problems };
}

function whyUnwanted(
  secret: KubeObject,
  { skipDeleteHooks: skip = false }: UninstallInput,
): string | undefined {
  if (skip === true) return "the whole app is moved or rolled back";
  return skip !== false && skip.includes(helmReleaseOf(secret))
    ? "another Workload gains the chart, or you have asked to skip them"
    : undefined;
}

/**
 * Hooks run with the deployer's permissions, and a tenant of the namespace can write the live Secret. So it only chooses
 * among the versions that the deployer has declared.
 */
async function trustedRecord(
  session: Session,
  live: KubeObject,
  input: UninstallInput,
): Promise<DeleteHookRecord | undefined> {
  if (input.deployed === undefined) return recordIn(live);
  const releases = await input.deployed();
  const declared = (await Promise.all(releases.map((each) => resolveDeleteHooks(session, each, input))))
    .flat()
    .filter((each) => keyOf(each) === keyOf(live) && helmReleaseIdOf(each) === helmReleaseIdOf(live));
  const secret =
    declared.find((each) => valueAt(each, "data.record") === valueAt(live, "data.record")) ?? declared[0];
  return secret && recordIn(secret);
}

/** Returns why the hooks are skipped, or else the problems that keep the removal from starting. */
async function decide(
  session: Session,
  secret: KubeObject,
  record: DeleteHookRecord,
  input: UninstallInput,
): Promise<string | readonly Problem[]> {
  const { allowRemoval = false } = input;
  const live = await findAllLive(session, record.objects);
  const isStarted = appliedDigest(secret) === uninstalling;
  const reason =
    whyMoved(secret, live, input) ?? (isStarted ? undefined : whyRetained(secret, record, live, input));
  if (reason !== undefined) return reason;
  const data = await dataOf(session, secret, live, input);
  const retained = data.find(({ consent }) => consent === "retained");
  if (retained !== undefined) return `an annotation retains ${retained.data}`;
  const unconsented = allowRemoval ? [] : data.filter(({ consent }) => consent === "missing");
  const foreign = (await findAllLive(session, record.hooks)).flatMap((each) =>
    foreignProblems(each, input.inventory),
  );
  return [
    ...(unconsented.length === 0 ? [] : [refusal(secret, unconsented)]),
    ...foreign.map((problem) => ({ ...problem, fix: `Delete the existing object. ${skipFix(secret)}` })),
  ];
}

function whyMoved(
  secret: KubeObject,
  live: readonly KubeObject[],
  input: UninstallInput,
): string | undefined {
  const { wanted, seen, inventory, isTakenOver } = input;
  const successor = wanted.find(
    (each) =>
      chartOf(each) !== "" &&
      chartOf(each) === chartOf(secret) &&
      recordIn(each) &&
      !seen.members.has(keyOf(each)),
  );
  if (successor !== undefined)
    return `the chart is renamed or moved to release "${helmReleaseOf(successor)}"`;
  const keys = new Set(wanted.map(keyOf));
  const moved = live.find((object) => {
    const set = object.metadata.labels?.[partOfLabel] ?? setId(inventory);
    const isClaimed = keys.has(keyOf(object)) || set !== setId(inventory) || isTakenOver?.(object) === true;
    return isClaimed && object.kind !== "Namespace";
  });
  return moved && `${keyOf(moved)} has a new owner and stays in the cluster`;
}

/** Helm runs the hooks although the chart itself keeps some objects. Anything else that stays is the user's decision. */
function whyRetained(
  secret: KubeObject,
  record: DeleteHookRecord,
  live: readonly KubeObject[],
  { inventory, seen }: UninstallInput,
): string | undefined {
  const keptByChart = new Set(record.objects.filter((each) => isKept(each)).map(keyOf));
  const appliers = appliersOf(inventory, seen.parent);
  const own = live.filter((object) => !isFoundation(object));
  const retained = own.every((object) => isKept(object))
    ? own[0]
    : own.find((object) => isKept(object) && !keptByChart.has(keyOf(object)));
  if (retained !== undefined) return `an annotation retains ${keyOf(retained)}`;
  const foreign = own.find((object) => !seen.members.has(keyOf(object)) && !isAppliedBy(object, appliers));
  return foreign && `${keyOf(foreign)} of release "${helmReleaseOf(secret)}" does not belong to this app`;
}

/** A hook can delete anything of its chart, including what the deletion itself would leave in the cluster. */
async function dataOf(
  session: Session,
  secret: KubeObject,
  live: readonly KubeObject[],
  { leftovers, isLeaving }: UninstallInput,
): Promise<readonly Loss[]> {
  const deleted = new Set(leftovers.flatMap(({ object, stays }) => (stays ? [] : [keyOf(object)])));
  const home = `Namespace ${helmReleaseIdOf(secret).split("/")[0] ?? ""}`;
  const ofHome = leftovers.find(({ object }) => keyOf(object) === home)?.losses ?? [];
  return [
    ...(await findLosses(session, live, (each) => deleted.has(keyOf(each)) || isLeaving?.(each) === true)),
    ...ofHome.filter(({ consent }) => consent === "missing"),
    ...live.filter(leavesClaims).map((object): Loss => {
      return { object: keyOf(object), data: `the claims of ${keyOf(object)}`, consent: "missing" };
    }),
  ];
}

function leavesClaims(object: KubeObject): boolean {
  const hasClaims = valueAt(object, "spec.volumeClaimTemplates") !== undefined;
  return object.kind === "StatefulSet" && hasClaims && !allowsDeletion(object);
}

function refusal(secret: KubeObject, losses: readonly Loss[]): Problem {
  const [first = "", ...others] = new Set(losses.map(({ data }) => data));
  return {
    code: "KEELSON_REMOVAL_REFUSED",
    where: `Helm release ${helmReleaseOf(secret)}`,
    message: `its delete hooks could destroy ${first}${others.length === 0 ? "" : ` and ${others.length} more`}`,
    fix: `To run them, set allowRemoval: true, and run \`pulumi up\` with it before you remove a whole Workload. ${skipFix(secret)}`,
  };
}

// Whether a Job of a set runs, and what the inventory remembers of it.
import { valueAt } from "../../internal/kube/model/fields.ts";
import {
  declaredRevision,
  hasFailed,
  hasRevision,
  hasSucceeded,
  immutableJobFields,
  isJob,
  isRunning,
  isSupersededBy,
  taskOf,
  ttlField,
} from "../../internal/kube/model/job.ts";
import { kindOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { dependenciesOf } from "../../internal/kube/model/order.ts";
import type { SetRecord } from "../inventory/apply-set.ts";
import { isEarlierRun, jobRun } from "../inventory/earlier-runs.ts";
import type { DesiredObject, Release } from "../inventory/desired.ts";
import { appliedDigest } from "../inventory/digest.ts";
import { isSameRun, revisionOf } from "../jobs.ts";
import type { LiveState } from "../inventory/live-state.ts";
import { isLeaving } from "../inventory/siblings.ts";
import { RefusedError, sendObject } from "../api/send.ts";
import type { Session } from "../api/session.ts";
import type { Step } from "./step.ts";

/** Newer API servers name the pod spec of a suspended Job, and know one more field. */
const refusedFields = [...immutableJobFields, "spec.template.spec", "spec.scheduling"];

const databaseKinds = ["apps/StatefulSet", "PersistentVolumeClaim", "postgresql.cnpg.io/Cluster"];

export interface JobFacts {
  readonly seen: LiveState;
  readonly release: Release;
  /** The last release that was fully applied, if it is known. */
  readonly previous: Release | undefined;
  readonly manager: string;
  /** The members that the release deletes. */
  readonly dropped: readonly KubeObject[];
  readonly skipJobs?: boolean | undefined;
}

type ReleaseFacts = Pick<JobFacts, "seen" | "release">;

/** Adjusts the step of a Job that is missing or belongs to the set. It runs once, and again if it fails or changes. */
export async function planJob(session: Session, step: Step, facts: JobFacts): Promise<Step> {
  const { wanted, live } = step;
  const superseded = facts.dropped.filter((each) => isSupersededBy(each, wanted.object));
  const again = {
    ...step,
    live: undefined,
    isUpToDate: false,
    deleteFirst: [...superseded, ...(live ? [live] : [])],
  };
  const done = {
    ...again,
    isUpToDate: true,
    deleteFirst: again.deleteFirst.filter((each) => !isRunning(each)),
    deleteLast: again.deleteFirst.filter(isRunning),
  };
  const skip = (): Step => {
    warnOfRollback(session, wanted.key);
    return done;
  };
  const canSkip = !getsNewDatabase(wanted, facts);
  const run = (): Step => (facts.skipJobs === true && canSkip ? skip() : again);
  if (canSkip && isRolledBackTo(wanted, facts)) return skip();
  if (live === undefined || (await isOtherRun(session, { ...step, live }, facts.manager)))
    return isRemembered(wanted, facts) ? done : run();
  if (hasFailed(live)) return run();
  if (live.metadata.deletionTimestamp !== undefined)
    return hasSucceeded(live) ? { ...done, deleteFirst: [] } : run();
  // A newer keelson may render the same revision with another pod template.
  const isHeld = declaredRevision(wanted.object) !== undefined && !step.isUpToDate;
  return isHeld ? { ...step, ignoredPaths: [...step.ignoredPaths, "spec.template"] } : step;
}

/** Whether a step stands for a Job that has completed, and that may no longer exist. */
export function isFinished({ wanted, live, isUpToDate }: Step): boolean {
  return isJob(wanted.object) && (live === undefined ? isUpToDate : hasSucceeded(live));
}

/** Whether a live Job is still without its TTL. */
export function lacksExpiry({ wanted, live }: Step): boolean {
  return expires(wanted.object) && valueAt(live, ttlField) === undefined;
}

/** Whether others wait for a Job, as the pods of a workload do for its `migrate`. */
export function isMigration({ key, object }: DesiredObject, { objects }: Release): boolean {
  return isJob(object) && objects.some((each) => dependenciesOf(each.object).includes(key));
}

/** Tells the user what a rollback leaves as it is. */
export function warnOfRollback(session: Session, key: string): void {
  const message =
    "it does not run, because this release goes back to a version that has already run it. What later versions have changed, such as a database's schema, is not undone";
  session.emit({ type: "warning", object: key, message });
}

/** A migration tool may fail on a schema that is newer than itself, which would keep the previous pods from returning. */
function isRolledBackTo(wanted: DesiredObject, { seen, release }: ReleaseFacts): boolean {
  return (
    isMigration(wanted, release) && isEarlierRun(seen.record, jobRun(wanted.key, revisionOf(wanted.object)))
  );
}

/** Whether the release creates a database that a Job depends on, which may then have no schema. */
function getsNewDatabase(job: DesiredObject, { seen, release }: ReleaseFacts): boolean {
  return release.objects
    .filter(
      ({ key, object }) => databaseKinds.includes(kindOf(object)) && dependenciesOf(job.object).includes(key),
    )
    .some(({ key }) => !seen.members.has(key) && !seen.others.has(key));
}

/** The set's record without the migrations of the databases that a rollback recreates, so that a resumed run skips none. */
export function withoutLostMigrations(facts: ReleaseFacts): SetRecord {
  const { record } = facts.seen;
  const tasks = facts.release.objects
    .filter((each) => isRolledBackTo(each, facts) && getsNewDatabase(each, facts))
    .map(({ key }) => taskOf(key));
  return {
    ...record,
    jobs: new Map([...(record.jobs ?? [])].filter(([key]) => !tasks.includes(taskOf(key)))),
  };
}

/** Older versions of keelson recorded no Jobs, but a release that they applied in full has started its own. */
function isRemembered({ key, object }: DesiredObject, { seen, release, previous }: JobFacts): boolean {
  const { jobs, release: applied } = seen.record;
  if (jobs?.has(key) === true) return jobs.get(key)?.revision === revisionOf(object);
  const last = [release, previous].find((each) => each?.digest === applied);
  const earlier = last?.objects.find((each) => each.key === key)?.object;
  return earlier !== undefined && expires(earlier) && isSameRun(earlier, object);
}

/** Whether Kubernetes deletes a Job by itself after it has run. */
export function expires(object: KubeObject): boolean {
  return isJob(object) && valueAt(object, ttlField) !== undefined && valueAt(object, "spec.suspend") !== true;
}

/** Only the API server can tell whether a Job without a revision has changed, because it fills in defaults. */
async function isOtherRun(
  session: Session,
  { wanted, live, comesFrom }: Step & { readonly live: KubeObject },
  manager: string,
): Promise<boolean> {
  // A release in between has dropped this Job, and has left it only in case it had moved.
  if (comesFrom === undefined && isLeaving(live)) return true;
  const revision = declaredRevision(wanted.object);
  if (revision !== undefined) return !hasRevision(live, revision);
  if (appliedDigest(live) === wanted.digest) return false;
  try {
    await sendObject(session, wanted.object, { manager, force: true, dryRun: true });
    return false;
  } catch (error) {
    if (
      error instanceof RefusedError &&
      error.causes.every(({ field }) => refusedFields.includes(field)) &&
      error.causes.length > 0
    )
      return true;
    throw error;
  }
}

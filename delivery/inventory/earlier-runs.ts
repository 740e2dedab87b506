// The Jobs and Helm hooks that ran for earlier releases. They tell a rollback from a new release.
import { taskOf } from "../../internal/kube/model/job.ts";
import type { SetRecord } from "./apply-set.ts";
import { releaseDigest } from "./digest.ts";

const runsPerTask = 10;

/** One version of a Job, or of a Helm release's hooks. */
export interface Run {
  /** What all versions have in common. */
  readonly task: string;
  readonly id: string;
}

export function jobRun(key: string, revision: string): Run {
  return { task: taskOf(key), id: releaseDigest([key, revision]) };
}

export function hooksRun(helmRelease: string, digest: string): Run {
  return { task: `hooks ${helmRelease}`, id: digest };
}

/** Whether this version has run, and a later one has followed it. */
export function isEarlierRun({ earlierRuns }: SetRecord, { task, id }: Run): boolean {
  return earlierRuns?.get(task)?.includes(id) === true;
}

/**
 * The earlier runs once one record has replaced another. A rollback forgets the runs that it goes back behind, and a task
 * that is removed forgets all, because the database may be restored or recreated before they are released again.
 */
export function earlierRunsAfter(
  before: SetRecord,
  after: SetRecord,
): ReadonlyMap<string, readonly string[]> {
  const last = latestRuns(before);
  const earlier = new Map<string, readonly string[]>();
  for (const [task, latest] of latestRuns(after)) {
    const ids = [...(before.earlierRuns?.get(task) ?? []), ...(last.get(task) ?? []).map(({ id }) => id)];
    const position = ids.findIndex((id) => latest.some((run) => run.id === id));
    const kept = position === -1 ? ids.slice(-runsPerTask) : ids.slice(0, position);
    if (kept.length > 0) earlier.set(task, kept);
  }
  return earlier;
}

function latestRuns({ jobs, hooks }: SetRecord): ReadonlyMap<string, readonly Run[]> {
  const runs = [
    ...[...(jobs ?? [])].map(([key, { revision }]) => jobRun(key, revision)),
    ...[...(hooks ?? [])].map(([name, digest]) => hooksRun(name, digest)),
  ];
  return Map.groupBy(runs, ({ task }) => task);
}

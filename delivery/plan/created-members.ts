// Which members the recent releases have created, and whether those releases have failed. Whoever can write the inventory
// can forge this record, so it decides only when a member is deleted, and never whether.
import { isJob } from "../../internal/kube/model/job.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { statusOf } from "../../internal/kube/model/readiness.ts";
import { isServing, isWorkload } from "../../internal/kube/model/transition.ts";
import { isExemptFromWait } from "../health/wait-until-ready.ts";
import type { CreatedMembers } from "../inventory/apply-set.ts";
import type { Release } from "../inventory/desired.ts";
import { shortId } from "../inventory/digest.ts";
import type { LiveState } from "../inventory/live-state.ts";
import { isLeaving } from "../inventory/siblings.ts";
import type { Step } from "./step.ts";

/** All annotations of the inventory share 256 KiB. A member beyond this number is deleted last, like any other. */
const maxRecorded = 4000;

/** A release that is about to be applied. */
export interface NextRelease {
  readonly seen: LiveState;
  readonly release: Release;
  readonly steps: readonly Step[];
}

/** The record to write before the first object, so that a killed run leaves it too. */
export function createdAtStart({ seen, release, steps }: NextRelease, isRollback: boolean): CreatedMembers {
  const { unfinished = [], latest = [] } = seen.record.created ?? {};
  const existing = new Set([...seen.members.keys()].map(shortId));
  const exists = (id: string): boolean => existing.has(id);
  // What the last finished release lacks has drifted, and is not new.
  if (release.digest === seen.record.release) return { unfinished: unfinished.filter(exists), latest };
  const earlier = isRollback || hasFailedSince(seen) ? [...unfinished, ...latest] : unfinished;
  const added = steps.flatMap(({ wanted, live }) =>
    live === undefined && !isJob(wanted.object) ? [shortId(wanted.key)] : [],
  );
  return {
    unfinished: [...new Set([...added, ...earlier.filter(exists)])].slice(0, maxRecorded),
    latest: [],
  };
}

/**
 * The record of a release that has finished. It may still fail, in a probe or a health gate.
 *
 * @param wasDegraded whether the release has left out an unready member, whose ill health would be blamed on it
 */
export function createdAtEnd(
  { seen, release, created }: NextRelease & { readonly created: CreatedMembers },
  wasDegraded: boolean,
): CreatedMembers {
  const declared = new Set(release.objects.map(({ key }) => shortId(key)));
  // The first release has created everything, and has no predecessor that worked without it.
  const added = wasDegraded || seen.record.release === "" ? [] : created.unfinished;
  return { unfinished: [], latest: [...created.latest, ...added].filter((id) => declared.has(id)) };
}

/** Returns a test of whether a member that this release drops comes from a release that has failed. */
export function fromFailedRelease(
  { seen, release }: NextRelease,
  { unfinished }: CreatedMembers,
): (dropped: KubeObject) => boolean {
  // A return to the last finished release needs no record, which keelson 0.5 and earlier did not write. That release
  // has itself left the members that it has marked.
  if (release.digest === seen.record.release) return (dropped) => !isLeaving(dropped);
  const ids = new Set(unfinished);
  return (dropped) => ids.has(shortId(keyOf(dropped)));
}

/** Whether what the last finished release changed has never been seen ready and is not now, or a workload is down. */
function hasFailedSince({ members, record }: LiveState): boolean {
  return [...members].some(([key, live]) => {
    if (isExemptFromWait(live) || statusOf(live).status === "Current") return false;
    return record.unverified?.has(shortId(key)) === true || (isWorkload(live) && !isServing(live));
  });
}

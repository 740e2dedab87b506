import { isUnreachable } from "../../internal/kube/unreachable.ts";
import type { LoggedRelease } from "../../delivery/history/release-log.ts";
import { KeelsonError, ProblemsError } from "../../internal/errors.ts";
import { listed } from "../../internal/validation/listed.ts";
import { problemsIn } from "../../internal/validation/problems-in.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import type { PackedObjects } from "../../stacks/state/manifests.ts";
import { releasesInState } from "../fleet/pulumi/stack-state.ts";
import { objectsOfRelease } from "../stack/release-objects.ts";
import { clustersText } from "../status/groups.ts";
import { print } from "../stdio.ts";
import { differenceBetween, differenceLines, type ObjectDifference } from "./difference.ts";
import type { HistoryArguments } from "./options.ts";
import { type ClusterHistory, releaseAt } from "./releases.ts";

/** Two releases. Without `from`, the first release is compared with nothing. */
interface Range {
  readonly from: number | undefined;
  readonly to: number;
}

/** The result on one cluster. `keelson history --json` prints it. */
type Comparison = { readonly cluster: string } & (
  | { readonly objects: readonly ObjectDifference[] }
  | { readonly skipped: string }
  | { readonly error: KeelsonError }
);

/**
 * Prints the difference between two releases on these clusters. Returns 4 if one is unreachable.
 *
 * @throws KeelsonError after printing the others, if a cluster's history is missing, was modified, or may not be read
 */
export async function compareReleases(
  { app, json }: HistoryArguments,
  histories: readonly ClusterHistory[],
  range: Range,
  signal: AbortSignal,
): Promise<number> {
  const what = `compare the releases of app "${app}"`;
  const options = { what, where: ({ cluster }: ClusterHistory) => cluster, limit: 64, signal };
  const found = await parallel(histories, options, (each) => compareOn(app, each, range, signal));
  for (const line of json ? found.map((each) => jsonLine(app, range, each)) : textLines(range, found))
    print(line);
  const errors = found.flatMap((each) => ("error" in each ? [each] : []));
  const [refused, ...more] = errors.filter(({ error }) => !isUnreachable(error));
  if (refused === undefined) return errors.length === 0 ? 0 : 4;
  if (more.length === 0) throw refused.error;
  throw new ProblemsError(
    what,
    [refused, ...more].flatMap(({ cluster, error }) => problemsIn(error, cluster)),
  );
}

/** @throws KeelsonError KEELSON_RELEASE_MISSING if no cluster's log has one of the releases */
export function rangeOf(app: string, given: readonly number[], all: readonly ClusterHistory[]): Range {
  const known = [...new Set(all.flatMap(({ log }) => log.releases.map(({ number }) => number)))].sort(
    (left, right) => left - right,
  );
  const [first = 1, second] = given;
  const range =
    second === undefined ? { from: first - 1 || undefined, to: first } : { from: first, to: second };
  const missing = [range.to, range.from].find((number) => number !== undefined && !known.includes(number));
  if (missing === undefined) return range;
  const has = known.length === 0 ? "is empty" : `has only ${listed(known.map(String), 20)}`;
  throw new KeelsonError(
    "KEELSON_RELEASE_MISSING",
    `Cannot find release ${missing} of app "${app}": its history ${has}`,
    { fix: `Pass two releases that \`keelson history ${app}\` lists` },
  );
}

async function compareOn(
  app: string,
  { cluster, set, log }: ClusterHistory,
  { from, to }: Range,
  signal: AbortSignal,
): Promise<Comparison> {
  const [before, after] = [from === undefined ? undefined : releaseAt(log, from), releaseAt(log, to)];
  const tooOld = (number: number): Comparison => ({
    cluster,
    skipped: `the history there does not go back to release ${number}`,
  });
  if (after === undefined) return tooOld(to);
  if (from !== undefined && before === undefined) return tooOld(from);
  if (before === after && from !== to)
    return { cluster, skipped: `the objects there have stayed those of release ${after.number}` };
  const read = (release: LoggedRelease): Promise<PackedObjects> =>
    objectsOfRelease(set, release, app, signal);
  try {
    const [old, own] = await Promise.all([before && read(before), read(after)]);
    const known = Object.values(releasesInState(set));
    return { cluster, objects: differenceBetween(old, own, set.inputs.store !== undefined, known) };
  } catch (error) {
    if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
    return { cluster, error };
  }
}

function jsonLine(app: string, range: Range, found: Comparison): string {
  const error = "error" in found && { error: { code: found.error.code, message: found.error.message } };
  return JSON.stringify({ app, ...range, ...found, ...error });
}

/** Clusters with the same difference share a block. */
function textLines({ from, to }: Range, all: readonly Comparison[]): readonly string[] {
  const title = from === undefined ? `Release ${to}` : `From release ${from} to ${to}`;
  return [...Map.groupBy(all, bodyOf)]
    .flatMap(([body, same]) => [
      "",
      `${title} on ${clustersText(same.map(({ cluster }) => cluster))}:${body}`,
    ])
    .slice(1);
}

function bodyOf(found: Comparison): string {
  if ("skipped" in found) return ` ${found.skipped}`;
  if ("objects" in found)
    return found.objects.length === 0 ? " no changes" : `\n${differenceLines(found.objects).join("\n")}`;
  const why = isUnreachable(found.error) ? "the cluster is unreachable" : "the history cannot be read";
  return ` not compared, because ${why}`;
}

import { basename, normalize } from "node:path";
import { outcomeOf, type Results, runAt, timeOf } from "./long-results.ts";

/** A mistake in the command line. */
export class UsageError extends Error {}

/** The files with these paths or names, such as `ha`. Without names, all of them. Those in `except` are left out. */
export function selectFiles(
  all: readonly string[],
  names: readonly string[],
  except: readonly string[] = [],
): readonly string[] {
  const leftOut = named(all, except);
  return (names.length === 0 ? all : named(all, names)).filter((file) => !leftOut.includes(file));
}

function named(all: readonly string[], names: readonly string[]): readonly string[] {
  const selected = names.flatMap((name) => {
    const found = all.filter((file) =>
      [file, basename(file), basename(file, ".test.ts")].includes(normalize(name)),
    );
    if (found.length === 0) throw new UsageError(`No test file of this command is called "${name}"`);
    return found;
  });
  return [...new Set(selected)];
}

/** Every nth file, for a shard such as `2/4`. It depends on no result, so that all computers agree. */
export function shardOf(files: readonly string[], shard: string): readonly string[] {
  const [number = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(shard)?.slice(1).map(Number) ?? [];
  if (number < 1 || number > count) throw new UsageError(`--shard takes a value such as 2/4, not "${shard}"`);
  return files.filter((_, index) => index % count === number - 1);
}

/**
 * The files whose last run was no pass at one of these revisions, oldest pass first. Those that did run there come
 * last, so that a failing file does not use up the time of every run.
 */
export function pendingFiles(
  files: readonly string[],
  results: Results,
  revisions: readonly string[],
): readonly string[] {
  const outcome = (file: string): string => {
    const run = runAt(results[file], revisions);
    return run === undefined ? "not run" : outcomeOf(run);
  };
  const byAge = files.toSorted((a, b) => timeOf(results[a]?.lastPass) - timeOf(results[b]?.lastPass));
  return ["not run", "failed", "skipped"].flatMap((wanted) =>
    byAge.filter((file) => outcome(file) === wanted),
  );
}

/** Whether a file should end within these seconds, judging by its last pass. */
export function fits(results: Results[string] | undefined, seconds: number): boolean {
  return seconds > (results?.lastPass?.seconds ?? 0);
}

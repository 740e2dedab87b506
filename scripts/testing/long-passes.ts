import { join } from "node:path";
import { readOptional, writeAtomically } from "../../internal/machines/records.ts";
import {
  type FileResults,
  type FileRun,
  outcomeOf,
  readResults,
  type Results,
  resultsFile,
  runAt,
  timeOf,
} from "./long-results.ts";
import { isCommit, passesFile } from "./revision.ts";

type Pass = Omit<FileRun, "failed" | "skipped">;

/** A checkout's own results, and the passes of its repository. */
export async function knownResults(root = "."): Promise<Results> {
  return await withSavedPasses(await readResults(join(root, resultsFile)), join(root, passesFile));
}

/** Adds the passes that are committed to the repository to a checkout's own results. */
export async function withSavedPasses(results: Results, path: string): Promise<Results> {
  const passes = JSON.parse((await readOptional(path)) ?? "{}") as Readonly<Record<string, Pass>>;
  const merged = Object.entries(passes).map(([file, pass]): [string, FileResults] => {
    const [own, saved] = [results[file], { ...pass, failed: 0, skipped: 0 }];
    return [file, { last: saved, ...own, lastPass: newer(own?.lastPass, saved), saved }];
  });
  return { ...results, ...Object.fromEntries(merged) };
}

/** Writes each file's result at these revisions, or else its newest one at any commit, if that is a pass. */
export async function savePasses(
  path: string,
  files: readonly string[],
  results: Results,
  revisions: readonly string[],
): Promise<void> {
  // One line per file, so that git can merge the passes of several computers.
  const lines = files.toSorted().flatMap((file) => {
    const known = results[file];
    const run = runAt(known, revisions.filter(isCommit)) ?? newer(known?.lastCommitted, known?.saved);
    if (run === undefined || outcomeOf(run) !== "passed") return [];
    const { revision, inputs, date, passed, seconds } = run;
    return `  "${file}": ${JSON.stringify({ revision, inputs, date, passed, seconds: Math.round(seconds) })}`;
  });
  await writeAtomically(path, `{\n${lines.join(",\n")}\n}\n`, 0o644);
}

function newer<Saved extends FileRun | undefined>(own: FileRun | undefined, saved: Saved): FileRun | Saved {
  return own !== undefined && timeOf(own) > timeOf(saved) ? own : saved;
}

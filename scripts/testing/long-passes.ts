import { readOptional, writeAtomically } from "../../internal/machines/records.ts";
import { type FileResults, type FileRun, outcomeOf, type Results, runAt } from "./long-results.ts";
import { isCommit } from "./revision.ts";

type Pass = Pick<FileRun, "revision" | "passed" | "seconds">;

/** Adds the passes that are committed to the repository to a checkout's own results. */
export async function withSavedPasses(results: Results, path: string): Promise<Results> {
  const passes = JSON.parse((await readOptional(path)) ?? "{}") as Readonly<Record<string, Pass>>;
  const merged = Object.entries(passes).map(([file, pass]): [string, FileResults] => {
    const saved = { ...pass, failed: 0, skipped: 0 };
    return [file, { last: saved, lastPass: saved, ...results[file], saved }];
  });
  return { ...results, ...Object.fromEntries(merged) };
}

/** Writes each file's result at these revisions, if it is a pass. A file that has not run there keeps its saved pass. */
export async function savePasses(
  path: string,
  files: readonly string[],
  results: Results,
  revisions: readonly string[],
): Promise<void> {
  // One line per file, so that git can merge the passes of several computers.
  const lines = files.toSorted().flatMap((file) => {
    const run = runAt(results[file], revisions.filter(isCommit)) ?? results[file]?.saved;
    if (run === undefined || outcomeOf(run) !== "passed") return [];
    const { revision, passed, seconds } = run;
    return `  "${file}": { "revision": "${revision}", "passed": ${passed}, "seconds": ${Math.round(seconds)} }`;
  });
  await writeAtomically(path, `{\n${lines.join(",\n")}\n}\n`, 0o644);
}

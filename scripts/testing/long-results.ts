import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import { KeelsonError } from "../../internal/errors.ts";
import { readOptional, writeAtomically } from "../../internal/machines/records.ts";
import type { RunSummary } from "../../test/support/harness/summary-reporter.ts";
import { isCommit } from "./revision.ts";

/** Where a checkout keeps its own results. */
export const resultsFile = ".keelson/long-tests.json";

/** One run of a test file. */
export interface FileRun extends RunSummary {
  /** As `currentRevision` gives it. */
  readonly revision: string;
  /** As `inputsOf` gives it. */
  readonly inputs?: string;
  /** When it ended, in ISO 8601. */
  readonly date?: string;
  /** Without builds. */
  readonly seconds: number;
}

/** What a checkout knows about a test file. */
export interface FileResults {
  readonly last: FileRun;
  /** The last run in which all of its tests ran and passed. */
  readonly lastPass?: FileRun;
  /** The last run without uncommitted changes. It counts again when such changes are undone. */
  readonly lastCommitted?: FileRun;
  /** The pass that is committed to the repository, which may be another computer's. */
  readonly saved?: FileRun;
}

/** By the file's path. */
export type Results = Readonly<Record<string, FileResults>>;

/** A file that skipped tests, for example for lack of root, has not passed. */
export function outcomeOf({ passed, failed, skipped }: RunSummary): "passed" | "failed" | "skipped" {
  if (failed > 0) return "failed";
  return passed > 0 && skipped === 0 ? "passed" : "skipped";
}

/** When a run ended, in milliseconds. A missing run or date is older than any other. */
export function timeOf(run: FileRun | undefined): number {
  return new Date(run?.date ?? 0).getTime();
}

/** The run that counts for these revisions or inputs. This checkout's own result comes before a saved pass. */
export function runAt(results: FileResults | undefined, revisions: readonly string[]): FileRun | undefined {
  const { last, lastCommitted, saved } = results ?? {};
  return [last, lastCommitted, saved].find((run) =>
    revisions.some((each) => each === run?.revision || each === run?.inputs),
  );
}

/** Throws KEELSON_INVALID_INPUT if the file is damaged. */
export async function readResults(path: string): Promise<Results> {
  const results = parseResults((await readOptional(path)) ?? "{}");
  if (results !== undefined) return results;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot read the results in "${path}": the file is damaged`,
    {
      fix: "Delete it. All test files then count as not run",
    },
  );
}

/** Adds a run. It reads the file again, because another shard may run in the same checkout. */
export async function recordRun(path: string, file: string, last: FileRun): Promise<void> {
  const results = await readResults(path);
  const lastPass = outcomeOf(last) === "passed" ? last : results[file]?.lastPass;
  const lastCommitted = isCommit(last.revision) ? last : results[file]?.lastCommitted;
  await mkdir(dirname(path), { recursive: true });
  await writeAtomically(
    path,
    JSON.stringify({ ...results, [file]: { last, lastPass, lastCommitted } }, undefined, 2),
  );
}

/** One line per file, with its last run and, if that did not pass, its last pass. */
export function formatResults(files: readonly string[], results: Results): string {
  const width = Math.max(...files.map((file) => file.length));
  return files.map((file) => `${file.padEnd(width)}  ${describe(results[file])}\n`).join("");
}

function parseResults(text: string): Results | undefined {
  try {
    const results = JSON.parse(text) as Results;
    return Object.values(results).every(({ last }) => typeof last.revision === "string")
      ? results
      : undefined;
  } catch {
    return undefined;
  }
}

function describe(results: FileResults | undefined): string {
  if (results === undefined) return "not run";
  const { last, lastPass } = results;
  const outcome = outcomeOf(last);
  const earlier = outcome !== "passed" && lastPass ? `, last passed at ${lastPass.revision}` : "";
  const what = outcome === "skipped" ? `skipped ${last.skipped} of ${last.passed + last.skipped}` : outcome;
  return `${what} at ${last.revision} in ${Math.round(last.seconds)} s${earlier}`;
}

import { KeelsonError } from "../../internal/errors.ts";
import { currentLoad } from "../../test/support/harness/current-load.ts";
import { secondsWithoutBuilds } from "./build-time.ts";
import { cleanUpAfterDeadRuns, endToEndFiles, runE2eFile } from "./e2e.ts";
import { inputsOf } from "./inputs.ts";
import {
  formatCauses,
  formatUnclassified,
  knownFailures,
  recordFailure,
  saveFailures,
} from "./long-failures.ts";
import { knownResults, savePasses } from "./long-passes.ts";
import { fits, pendingFiles, UsageError } from "./long-plan.ts";
import { formatResults, recordRun, resultsFile } from "./long-results.ts";
import { currentCommit, currentRevision, failuresFile, passesFile, revisionOfRun } from "./revision.ts";
import { TestRun } from "./run.ts";
import { Totals } from "./totals.ts";

/** The options of both `test:gate` and `test:long`, for `parseArgs`. */
export const sharedOptions = {
  minutes: { type: "string", default: "Infinity" },
  again: { type: "boolean", default: false },
  "no-bail": { type: "boolean", default: false },
  report: { type: "boolean", default: false },
  save: { type: "boolean", default: false },
  help: { type: "boolean", default: false },
} as const;

export const sharedUsage = `  --minutes 90     start no file that would end later, judging by its last pass
  --again          also run the files that have passed
  --no-bail        run a file's remaining tests after a failure
  --report         only show each file's last result, and the recorded failures
  --save           write the passes to ${passesFile} and the failures to ${failuresFile}, to commit them
`;

type Options = Readonly<{ minutes: string } & Record<"again" | "no-bail" | "report" | "save", boolean>>;

interface Suite {
  readonly files: readonly string[];
  /** Only these run, even if they have passed. @default - the files that have not passed */
  readonly named: readonly string[] | undefined;
  /** The revisions and digests of inputs whose passes count. */
  readonly accepted: readonly string[];
  /** The same for the report, such as "at 1a2b3c4d5e". */
  readonly when: string;
  /** Runs once, if there is a file to run. */
  readonly setUp: () => Promise<void>;
}

/** Runs a command, which returns false to fail although no test has, and sets the exit code. */
export async function runCommand(usage: string, main: (run: TestRun) => Promise<boolean>): Promise<void> {
  const run = new TestRun();
  try {
    const succeeded = (await main(run)) && run.totals.failed === 0;
    process.exitCode = run.children.interrupted ? 130 : succeeded ? 0 : 1;
  } catch (error) {
    const isUsage =
      error instanceof UsageError || String((error as { code?: unknown }).code).includes("PARSE_ARGS");
    if (isUsage) process.stderr.write(`${(error as Error).message}\n\n${usage}`);
    else if (KeelsonError.is(error)) process.stderr.write(`${error.message}\n${error.fix}\n`);
    else throw error;
    process.exitCode = 2;
  }
}

/** Runs files one at a time, records their results and prints a report. Returns whether all of the suite has passed. */
export async function runSuite(suite: Suite, options: Options, run: TestRun): Promise<boolean> {
  const { files, accepted } = suite;
  if (!(Number(options.minutes) > 0))
    throw new UsageError(`--minutes takes a positive number, not "${options.minutes}"`);
  if (!options.report) await runFiles(suite, options, run);
  const results = await knownResults();
  if (options.save) {
    await savePasses(passesFile, await endToEndFiles(), results, accepted);
    await saveFailures();
  }

  const pending = pendingFiles(files, results, accepted);
  const passed = files.filter((file) => !pending.includes(file));
  const seconds = passed.reduce((sum, file) => sum + (results[file]?.lastPass?.seconds ?? 0), 0);
  process.stdout.write(`\n${formatResults(files, results)}\n`);
  const failures = await knownFailures();
  process.stdout.write(`${options.report ? formatCauses(failures) : ""}${formatUnclassified(failures)}`);
  process.stdout.write(
    `${passed.length} of ${files.length} files have passed ${suite.when}, in ${Math.round(seconds / 60)} min without builds\n`,
  );
  const leftOut = "Not run: static checks and unit tests (npm test, npm run test:e2e)";
  if (!options.report) process.stdout.write(`${run.totals.recap}${leftOut}\n${String(run.totals)}\n`);
  return pending.length === 0;
}

async function runFiles(suite: Suite, options: Options, run: TestRun): Promise<void> {
  const deadline = Date.now() + Number(options.minutes) * 60_000;
  const known = await knownResults();
  // A damaged record should stop the command now, and not after hours of tests.
  await knownFailures();
  const files = suite.named ?? pendingFiles(suite.files, known, options.again ? [] : suite.accepted);
  if (files.length === 0) return;
  if (process.env["MOCHA_OPTIONS"])
    throw new UsageError("Unset MOCHA_OPTIONS: with --grep, a part of a file would count as the whole");
  await run.stage("Setup", suite.setUp);
  process.env["KEELSON_LONG"] = "1";
  await cleanUpAfterDeadRuns(run.children);
  for (const file of files) {
    if (run.children.interrupted) return;
    if (fits(known[file], (deadline - Date.now()) / 1000))
      await run.stage(file, () => runAndRecord(file, !options["no-bail"], run));
    else process.stdout.write(`Left out for lack of time: ${file}\n`);
  }
}

async function runAndRecord(file: string, bail: boolean, { children, totals }: TestRun): Promise<void> {
  const [own, before, inputs] = [new Totals(), await currentRevision(), await inputsOf(file)];
  const seconds = await secondsWithoutBuilds(runE2eFile(file, { children, totals: own, quiet: false, bail }));
  const { passed, failed, skipped } = own.report;
  if (passed + failed + skipped === 0 && !children.interrupted) own.fail(file, "it has no tests");
  totals.add(own.report);
  // An interrupted file has neither passed nor failed.
  if (children.interrupted) return;
  const { failures, ...summary } = own.report;
  const tested =
    inputs !== undefined && inputs === (await inputsOf(file))
      ? { revision: await currentCommit(), inputs }
      : { revision: await revisionOfRun(before) };
  const date = new Date().toISOString();
  await recordRun(resultsFile, file, { ...summary, ...tested, seconds, date });
  for (const { name, load = currentLoad() } of failures)
    await recordFailure({ file, test: name, revision: tested.revision, date, load });
}

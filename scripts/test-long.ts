import { parseArgs } from "node:util";

import { KeelsonError } from "../internal/errors.ts";
import { cleanUpAfterDeadRuns, e2eFiles, runE2eFile } from "./testing/e2e.ts";
import { savePasses, withSavedPasses } from "./testing/long-passes.ts";
import { fits, pendingFiles, selectFiles, shardOf, UsageError } from "./testing/long-plan.ts";
import { formatResults, readResults, recordRun, type Results } from "./testing/long-results.ts";
import { currentRevision, revisionOfRun, revisionsSince } from "./testing/revision.ts";
import { TestRun } from "./testing/run.ts";
import { Totals } from "./testing/totals.ts";

const resultsFile = ".keelson/long-tests.json";
const passesFile = "test/long/passes.json";

const usage = `Usage: npm run test:long -- [options] [file or name…]

Runs the files of test/e2e and test/long that have not passed at this commit, one at a time.
Files that you name run even if they have passed.

  --shard 2/4      only the second of four parts
  --except a,b     leave out these files
  --minutes 90     start no file that would end later, judging by its last pass
  --since COMMIT   also accept passes from this commit on
  --again          also run the files that have passed
  --no-bail        run a file's remaining tests after a failure
  --report         only show each file's last result
  --save           write the passes to ${passesFile}, to commit them for other computers
`;

const start = Date.now();
const { children, totals } = new TestRun();

try {
  await main();
  process.exitCode = children.interrupted ? 130 : totals.failed > 0 ? 1 : 0;
} catch (error) {
  const isUsage =
    error instanceof UsageError || String((error as { code?: unknown }).code).includes("PARSE_ARGS");
  if (isUsage) process.stderr.write(`${(error as Error).message}\n\n${usage}`);
  else if (KeelsonError.is(error)) process.stderr.write(`${error.message}\n${error.fix}\n`);
  else throw error;
  process.exitCode = 2;
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      shard: { type: "string", default: "1/1" },
      except: { type: "string" },
      minutes: { type: "string", default: "Infinity" },
      since: { type: "string" },
      again: { type: "boolean", default: false },
      "no-bail": { type: "boolean", default: false },
      report: { type: "boolean", default: false },
      save: { type: "boolean", default: false },
      help: { type: "boolean", default: false },
    },
  });
  if (values.help) return void process.stdout.write(usage);
  const minutes = Number(values.minutes);
  if (!(minutes > 0)) throw new UsageError(`--minutes takes a positive number, not "${values.minutes}"`);
  const all = [...(await e2eFiles("test/e2e")), ...(await e2eFiles("test/long"))];
  const files = shardOf(selectFiles(all, positionals, values.except?.split(",")), values.shard);
  if (files.length === 0) throw new UsageError("--shard and --except leave none of the files");
  const revision = await currentRevision();
  const accepted = [revision, ...(await commitsSince(values.since))];
  const pending = async (): Promise<readonly string[]> => pendingFiles(files, await knownResults(), accepted);

  if (!values.report) {
    const toRun = values.again || positionals.length > 0 ? files : await pending();
    await runFiles(toRun, start + minutes * 60_000, !values["no-bail"]);
  }
  if (values.save) await savePasses(passesFile, all, await knownResults(), accepted);
  process.stdout.write(`\n${formatResults(files, await knownResults())}\n`);
  const passed = files.length - (await pending()).length;
  const when = values.since === undefined ? `at ${revision}` : `since ${values.since}`;
  process.stdout.write(`${passed} of ${files.length} files have passed ${when}\n`);
  const leftOut = "Not run: static checks and unit tests (npm test, npm run test:e2e)";
  if (!values.report) process.stdout.write(`${totals.recap}${leftOut}\n${String(totals)}\n`);
}

async function knownResults(): Promise<Results> {
  return await withSavedPasses(await readResults(resultsFile), passesFile);
}

async function commitsSince(first: string | undefined): Promise<readonly string[]> {
  if (first === undefined) return [];
  return await revisionsSince(first).catch(() => {
    throw new UsageError(`--since takes a commit of this clone, not "${first}"`);
  });
}

async function runFiles(files: readonly string[], deadline: number, bail: boolean): Promise<void> {
  if (files.length === 0) return;
  if (process.env["MOCHA_OPTIONS"])
    throw new UsageError("Unset MOCHA_OPTIONS: with --grep, a part of a file would count as the whole");
  const known = await knownResults();
  const { exitCode } = await children.node(["scripts/toolchain.ts"]);
  if (exitCode !== 0) {
    totals.fail("prepare the toolchain", `exit code ${exitCode}: no test can run`);
    return;
  }
  process.env["KEELSON_LONG"] = "1";
  await cleanUpAfterDeadRuns(children);
  for (const file of files) {
    if (children.interrupted) return;
    if (fits(known[file], (deadline - Date.now()) / 1000)) await runAndRecord(file, bail);
    else process.stdout.write(`Left out for lack of time: ${file}\n`);
  }
}

async function runAndRecord(file: string, bail: boolean): Promise<void> {
  const [own, began, before] = [new Totals(), Date.now(), await currentRevision()];
  process.stdout.write(`\n== ${file}\n`);
  await runE2eFile(file, { children, totals: own, quiet: false, bail });
  const { passed, failed, skipped } = own.report;
  if (passed + failed + skipped === 0 && !children.interrupted) own.fail(file, "it has no tests");
  totals.add(own.report);
  // An interrupted file has neither passed nor failed.
  if (children.interrupted) return;
  const { failures: _, ...summary } = own.report;
  const revision = await revisionOfRun(before);
  await recordRun(resultsFile, file, { ...summary, revision, seconds: (Date.now() - began) / 1000 });
}

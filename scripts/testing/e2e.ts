import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import pMap from "p-map";

import { isAlive, readOwner, withLock } from "../../internal/toolchain/lock.ts";
import type { Children } from "./children.ts";
import { collectLogs } from "./evidence.ts";
import { findLeftovers } from "./leftovers.ts";
import { runMocha } from "./mocha.ts";
import type { TestRun } from "./run.ts";
import type { Totals } from "./totals.ts";

/**
 * These run alone, after the others. The two clusters of `start` need two processors, and beside a third cluster their
 * API servers fail the readiness check of etcd.
 */
const alone = ["start"];

/** These run one after the other, because `machines` checks that no other fleet has appeared or gone meanwhile. */
const withMachines = ["machines", "remote"];

/** The slowest of the other files start first. */
const slowest = ["package", "api-servers", "delivery-settled"];

/** About a third of these tests' time is waiting, so three at once keep two processors busy. */
const lanes = 3;

/** The name prefix of each test file's temporary folder. */
const prefix = "keelson-e2e-";

const destroyFleets = ["scripts/testing/destroy-fleets.ts"];

/** The shared settings leave these folders out. */
export const standalone = [
  "--no-config",
  "--require=./test/support/harness/no-instance-metadata.ts",
  "--require=./test/support/harness/machine-driver.ts",
  "--forbid-only",
  "--timeout=900000",
  "--reporter=test/support/harness/summary-reporter.ts",
];

/** The end-to-end files below a folder. */
export async function e2eFiles(directory: string): Promise<readonly string[]> {
  const names = await readdir(directory, { recursive: true });
  return names
    .filter((name) => name.endsWith(".test.ts"))
    .sort()
    .map((name) => join(directory, name));
}

/** The files of test/e2e and test/long. */
export async function endToEndFiles(): Promise<readonly string[]> {
  return [...(await e2eFiles("test/e2e")), ...(await e2eFiles("test/long"))];
}

/**
 * Runs the files, each as a `stage`. A file that runs in parallel shows its output when it has finished.
 *
 * @param others further work, which shares the lanes and starts first
 */
export async function runE2eFiles(
  files: readonly string[],
  run: TestRun,
  others: readonly (() => Promise<void>)[] = [],
): Promise<void> {
  const { children, totals } = run;
  await cleanUpAfterDeadRuns(children);
  const { parallel, last } = scheduleE2eFiles(files);
  const inTurn = async (some: readonly string[], quiet: boolean): Promise<void> => {
    for (const file of some) await run.stage(file, () => runE2eFile(file, { children, totals, quiet }));
  };
  const quiet = others.length + parallel.length > 1;
  const jobs = [...others, ...parallel.map((some) => () => inTurn(some, quiet))];
  await pMap(jobs, (job) => job(), { concurrency: lanes });
  await inTurn(last, false);
}

/** The order of a run. The files within one list never run at the same time. */
export interface E2eSchedule {
  /** The lists that may run beside each other, in the order in which they start. */
  readonly parallel: readonly (readonly string[])[];
  /** The files that need the computer for themselves. */
  readonly last: readonly string[];
}

/** Decides which files may run at the same time. Any long test may create clusters, so it runs alone. */
export function scheduleE2eFiles(files: readonly string[]): E2eSchedule {
  const last = files.filter((file) => alone.includes(testOf(file)) || file.includes("test/long/"));
  const shared = files.filter((file) => !last.includes(file));
  const named = (names: readonly string[]): readonly string[] =>
    names.flatMap((name) => shared.filter((file) => testOf(file) === name));
  const unlisted = shared.filter((file) => ![...withMachines, ...slowest].includes(testOf(file)));
  const lists = [named(withMachines), ...[...named(slowest), ...unlisted].map((file) => [file])];
  return { parallel: lists.filter((list) => list.length > 0), last };
}

function testOf(file: string): string {
  return basename(file, ".test.ts");
}

interface FileRun {
  readonly children: Children;
  readonly totals: Totals;
  readonly quiet: boolean;
  /** Stops at the file's first failure. @default true */
  readonly bail?: boolean;
}

/** Runs one file with its own state folder, and checks that it leaves nothing behind. */
export async function runE2eFile(
  file: string,
  { children, totals, quiet, bail = true }: FileRun,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), prefix));
  const env = { ...stateOf(directory), ...(file.includes("test/long/") && { KEELSON_LONG: "1" }) };
  const args = [...standalone, ...(bail ? ["--bail"] : []), file];
  await withLock(lockOf(directory), `test ${file}`, async () => {
    const passed = await runMocha({ name: file, args, env, quiet }, children, totals);
    if (!passed) process.stdout.write(await collectLogs(directory));
    await guard(file, env, children, totals);
  });
  await removeIfEmpty(directory);
}

/** A killed run leaves its machines behind, and they would compete for memory and CPU. */
export async function cleanUpAfterDeadRuns(children: Children): Promise<void> {
  const names = (await readdir(tmpdir())).filter((name) => name.startsWith(prefix));
  for (const directory of names.map((name) => join(tmpdir(), name))) {
    const owner = await readOwner(lockOf(directory));
    if (owner === undefined || (await isAlive(owner))) continue;
    process.stdout.write(`Cleaning up after a run that was killed: ${owner.what}\n`);
    await children.node(destroyFleets, { env: stateOf(directory) });
    await removeIfEmpty(directory);
  }
}

/** A recursive delete would descend into anything that is still mounted there. */
async function removeIfEmpty(directory: string): Promise<void> {
  if ((await findLeftovers(stateOf(directory).KEELSON_STATE)).length === 0)
    await rm(directory, { recursive: true, force: true });
}

function stateOf(directory: string): { readonly KEELSON_STATE: string } {
  return { KEELSON_STATE: join(directory, "state") };
}

function lockOf(directory: string): string {
  return join(directory, "run.lock");
}

async function guard(
  file: string,
  env: { readonly KEELSON_STATE: string },
  children: Children,
  totals: Totals,
): Promise<void> {
  const left = await findLeftovers(env.KEELSON_STATE);
  if (left.length === 0) return;
  totals.fail(`${file} leaves nothing behind`, left.join("\n"));
  // An interrupted run needs this more than any other, so it starts even then.
  const { exitCode, output } = await children.node(destroyFleets, {
    env,
    quiet: true,
  });
  const stuck = await findLeftovers(env.KEELSON_STATE);
  if (exitCode !== 0 || stuck.length > 0)
    totals.fail(`clean up after ${file}`, [...stuck, output].join("\n"));
}

import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import type { RunReport } from "../../test/support/harness/summary-reporter.ts";
import type { ChildResult, Children, Environment } from "./children.ts";
import { secondsSince } from "./run.ts";
import type { Totals } from "./totals.ts";

export interface MochaRun {
  /** Shown if mocha itself fails. */
  readonly name: string;
  readonly args: readonly string[];
  readonly env?: Environment;
  /** Shows the output only at the end, and in one piece. @default - as `brief` */
  readonly quiet?: boolean;
  /** Shows one line instead of the output if all tests pass. @default false */
  readonly brief?: boolean;
  /** See `ChildOptions`. @default [] */
  readonly launcher?: readonly string[];
}

/** Runs mocha once and adds its summary; a run that ends without one is a failure. Returns whether all passed. */
export async function runMocha(run: MochaRun, children: Children, totals: Totals): Promise<boolean> {
  const start = Date.now();
  const { exitCode, output, summary } = await execute(run, children);
  const isBrief = run.brief === true && exitCode === 0 && summary?.skipped === 0;
  process.stdout.write(
    isBrief ? `  ok ${run.name}: ${summary.passed} passed (${secondsSince(start)})\n` : output,
  );
  if (summary === undefined) {
    if (children.interrupted) process.stdout.write(`Interrupted: ${run.name}\n`);
    else totals.fail(run.name, `mocha ended before its tests did: exit code ${exitCode}`);
    return false;
  }
  totals.add(summary);
  if (exitCode !== 0 && summary.failed === 0) totals.fail(run.name, `mocha: exit code ${exitCode}`);
  return exitCode === 0;
}

async function execute(
  { args, env = {}, brief = false, quiet = brief, launcher = [] }: MochaRun,
  children: Children,
): Promise<ChildResult & { readonly summary: RunReport | undefined }> {
  const directory = await mkdtemp(join(tmpdir(), "keelson-mocha-"));
  try {
    const path = join(directory, "summary.json");
    const options = [`output=${path}`, ...(brief ? ["brief=true"] : [])].map(
      (each) => `--reporter-option=${each}`,
    );
    const result = await children.node(["node_modules/mocha/bin/mocha.js", ...args, ...options], {
      env,
      quiet,
      launcher,
    });
    return { ...result, summary: await readSummary(path) };
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

async function readSummary(path: string): Promise<RunReport | undefined> {
  try {
    return JSON.parse(await readFile(path, "utf8")) as RunReport;
  } catch {
    return undefined;
  }
}

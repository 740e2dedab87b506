import { parseArgs } from "node:util";

import { KeelsonError } from "../internal/errors.ts";
import { e2eFiles, endToEndFiles, runE2eFiles, standalone } from "./testing/e2e.ts";
import { runMocha } from "./testing/mocha.ts";
import { runNamedFiles } from "./testing/named-files.ts";
import { prepareComputer } from "./testing/prepare-computer.ts";
import { TestRun } from "./testing/run.ts";
import { scriptTestFiles } from "./testing/script-tests.ts";
import { markedTestFiles, markedTests } from "./testing/tiers.ts";
import { uutilsLauncher } from "./testing/uutils.ts";

const usage = `Usage: npm run test:e2e                       the real Pulumi engine and clusters; needs Linux and root
       npm run test:e2e -- FILE…              only these test files
       npm run test:e2e -- --uutils [FILE…]   only the tests of host scripts, or these files, with uutils as coreutils
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { help: { type: "boolean", default: false }, uutils: { type: "boolean", default: false } },
});
const run = new TestRun();
const { children, totals } = run;

try {
  if (values.help) process.stdout.write(usage);
  else await (values.uutils ? runOnlyWithUutils() : runTier());
} catch (error) {
  if (!KeelsonError.is(error)) throw error;
  process.stderr.write(`${error.message}\n${error.fix}\n`);
  process.exitCode = 2;
}

async function runTier(): Promise<void> {
  await run.stage("Setup", () => prepareComputer(children));
  if (positionals.length > 0) {
    await runNamedFiles(positionals, run);
    run.finish();
    return;
  }
  await runE2eFiles(await e2eFiles("test/e2e"), run, [...scriptTestJobs(), runSystemTests, runChecks]);
  run.finish(
    "static checks and other unit tests (npm test); test/long and the slow cases of test/e2e (npm run test:gate, npm run test:long)",
  );
}

async function runOnlyWithUutils(): Promise<void> {
  if (positionals.length === 0) {
    await Promise.all(scriptTestJobs().map((job) => job()));
    run.finish();
    return;
  }
  const launcher = await uutilsLauncher();
  process.exitCode = (await children.node(["scripts/test.ts", ...positionals], { launcher })).exitCode;
}

/** Ubuntu 26.04 has uutils in place of GNU's coreutils. In one piece, these tests would outlast all other lanes. */
function scriptTestJobs(): readonly (() => Promise<void>)[] {
  const files = scriptTestFiles();
  return [0, 1].map((half) => async () => {
    const name = `host scripts with uutils, ${String(half + 1)} of 2`;
    await run.stage(`Tests of ${name}`, async () => {
      const [args, launcher] = [files.filter((_, index) => index % 2 === half), await uutilsLauncher()];
      await runMocha({ name, args, launcher, brief: true }, children, totals);
    });
  });
}

async function runSystemTests(): Promise<void> {
  await run.stage("Unit tests with system binaries", async () => {
    const args = [...markedTestFiles(), markedTests];
    await runMocha({ name: "system tests", args, brief: true }, children, totals);
  });
}

async function runChecks(): Promise<void> {
  await run.stage("ShellCheck", () => mustSucceed("ShellCheck", ["scripts/check-shell.ts", "--shellcheck"]));
  // A file that cannot be loaded would otherwise go unnoticed until its turn comes.
  await run.stage("Loading the long tests", async () => {
    const args = ["node_modules/mocha/bin/mocha.js", ...standalone, "--dry-run", ...(await endToEndFiles())];
    await mustSucceed("load the long tests", args, { KEELSON_LONG: "1" });
  });
}

async function mustSucceed(name: string, args: readonly string[], env = {}): Promise<void> {
  const { exitCode, output } = await children.node(args, { env, quiet: true });
  if (exitCode !== 0) totals.fail(name, output);
}

import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import pMap from "p-map";

import type { Environment } from "./testing/children.ts";
import { staticChecks, runCheck } from "./testing/static-checks.ts";
import { runMocha } from "./testing/mocha.ts";
import { runNamedFiles } from "./testing/named-files.ts";
import { TestRun } from "./testing/run.ts";
import { markedTests, mayNeedCloudSdks, unitTestGroups } from "./testing/tiers.ts";
import { withUnitEnvironment } from "./testing/unit-environment.ts";

const usage = `Usage: npm test                  static checks, and the tests that need only Node
       npm test -- FILE…         only these test files, of any tier
       npm run test:unit         without the static checks
       npm run test:e2e          the real Pulumi engine and clusters; needs Linux and root
       npm run test:gate         the journeys that a release must pass
       npm run test:long         the other tests that are too slow for every change
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { "no-checks": { type: "boolean", default: false }, help: { type: "boolean", default: false } },
});
const run = new TestRun();
const { children, totals } = run;

if (values.help) {
  process.stdout.write(usage);
} else if (positionals.length > 0) {
  if (await installCloudSdks()) await runNamedFiles(positionals, run);
  run.finish();
} else {
  await withUnitEnvironment((env) => runTier(values["no-checks"] ? [] : Object.keys(staticChecks), env));
  run.finish(
    `${values["no-checks"] ? "static checks (npm run check); " : ""}ShellCheck, test/e2e and the tests marked ` +
      "[needs …] (npm run test:e2e); test/long (npm run test:gate, npm run test:long)",
  );
}

async function runTier(checks: readonly string[], env: Environment): Promise<void> {
  // In a new clone, the first groups run while npm installs.
  const hasSdks = installCloudSdks();
  const check = async (name: string): Promise<void> => {
    if ((await hasSdks) && !children.interrupted) await runCheck(name, children, totals);
  };
  const test = async ([name, files]: readonly [string, readonly string[]]): Promise<void> => {
    if ((mayNeedCloudSdks(name) && !(await hasSdks)) || children.interrupted) return;
    await runMocha({ name, args: [...files, markedTests, "--invert"], env, brief: true }, children, totals);
  };
  // The checks keep a processor busy, while tests wait for about half of their time.
  const cores = Math.min(availableParallelism(), 6);
  const waiting = checks.values();
  const runChecks = () => pMap(waiting, check, { concurrency: Math.ceil(cores / 2) });
  // If the tests end first, their processors take some of the remaining checks.
  await Promise.all([runChecks(), pMap(unitTestGroups(), test, { concurrency: cores + 1 }).then(runChecks)]);
}

/** Returns whether they are installed. Otherwise the run has failed, or was interrupted. */
async function installCloudSdks(): Promise<boolean> {
  const { exitCode } = await children.node(["scripts/cloud-sdks.ts"]);
  if (exitCode !== 0 && !children.interrupted)
    totals.fail("install the cloud SDKs", `Exit code ${exitCode}. The checks and most tests have not run`);
  return exitCode === 0;
}

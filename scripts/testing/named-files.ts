import { runE2eFiles } from "./e2e.ts";
import { runMocha } from "./mocha.ts";
import type { TestRun } from "./run.ts";
import { hasMarkedTests, isEndToEnd, markedTests } from "./tiers.ts";
import { withUnitEnvironment } from "./unit-environment.ts";

/** Runs the test files that a command line names, whichever tier they belong to. */
export async function runNamedFiles(files: readonly string[], run: TestRun): Promise<void> {
  const [unit, endToEnd] = [files.filter((file) => !isEndToEnd(file)), files.filter(isEndToEnd)];
  if (unit.length > 0) await runUnitFiles(unit, run);
  if (endToEnd.length > 0) await runE2eFiles(endToEnd, run);
}

/** Each test gets the environment of its tier, so that a file gives the same result alone as with the others. */
async function runUnitFiles(files: readonly string[], { children, totals }: TestRun): Promise<void> {
  await withUnitEnvironment((env) =>
    runMocha({ name: "unit tests", args: [...files, markedTests, "--invert"], env }, children, totals),
  );
  if (children.interrupted || !hasMarkedTests(files)) return;
  await runMocha({ name: "system tests", args: [...files, markedTests] }, children, totals);
}

import { globSync } from "node:fs";
import { matchesGlob } from "node:path";
import { KeelsonError } from "../../internal/errors.ts";

/** What `npm run test:gate` runs. Together these may take two hours on two cores with warm caches. */
export const gatePatterns = [
  "test/long/clusters/kills.test.ts",
  "test/long/pulumi/model.test.ts",
  "test/long/compatibility/migrate-engine.test.ts",
  "test/long/journeys/*.test.ts",
];

export function isInGate(file: string): boolean {
  return gatePatterns.some((pattern) => matchesGlob(file, pattern));
}

/** Throws KEELSON_INVALID_INPUT if a pattern has no file, so that a renamed test cannot drop out of the gate. */
export function gateFiles(cwd = "."): readonly string[] {
  return gatePatterns.flatMap((pattern) => {
    const files = globSync(pattern, { cwd });
    if (files.length > 0) return files.sort();
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot list the gate's tests: no file matches "${pattern}"`,
      {
        fix: "Correct the list in scripts/testing/gate.ts",
      },
    );
  });
}

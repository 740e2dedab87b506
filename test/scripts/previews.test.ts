import assert from "node:assert/strict";
import { repositoryFiles } from "../../scripts/gates/repository-files.ts";
import { skipPreview } from "../support/engine/skip-preview.ts";

describe("A test that runs Pulumi", () => {
  const sources = repositoryFiles(
    process.cwd(),
    /^test\/(contracts|e2e|long|smoke|support)\/.*\.(ts|sh|yaml)$/,
  );
  const filesWith = (pattern: RegExp): readonly string[] =>
    [...sources].flatMap(([path, text]) => (pattern.test(text) ? [path] : [])).sort();

  it("skips the preview only with skipPreview({ because })", () => {
    const flag =
      /--skip-preview|SKIP_PREVIEW|skipPreviewFlag|"(up|destroy|refresh)",[^\])]*"-f"|pulumi \w+ [^\n|;&]*-f\b/;

    assert.deepEqual(filesWith(flag), [
      "test/support/engine/compare-with-preview.ts",
      "test/support/engine/skip-preview.ts",
    ]);
  });

  it("cannot give an empty reason", () => {
    assert.throws(() => skipPreview({ because: " " }), /gives no reason/);
  });

  // Its `up` never runs a preview.
  it("uses the Automation API only to test that API", () => {
    assert.deepEqual(filesWith(/pulumi\/automation/), [
      "test/e2e/programs/automation/inline.ts",
      "test/e2e/programs/edited/inline.ts",
    ]);
  });
});

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { assertGolden } from "../support/harness/golden.ts";
import { type PublicExport, publicExports } from "./public-exports.ts";

describe("The public exports", () => {
  let exported: readonly PublicExport[] = [];
  before(() => {
    exported = publicExports();
  });

  // Every export is promised forever, so a new one must show in a diff that somebody reviews.
  it("are those that were reviewed against the naming conventions in CONTRIBUTING.md", () => {
    const lines = exported.map(
      ({ entryPoint, name, isDeprecated }) => `${entryPoint} ${name}${isDeprecated ? " (deprecated)" : ""}\n`,
    );

    assertGolden("exports.txt", lines.join(""));
  });

  it("are marked as deprecated exactly if the manual lists them as deprecated", () => {
    const page = readFileSync("docs/reference/compatibility.md", "utf8");
    const listed = [...page.matchAll(/^\| `(keelson\/.+?)` \| `(\w+)` \|/gm)].map(
      ([, from = "", name = ""]) => `${from} ${name}`,
    );

    const marked = exported
      .filter(({ isDeprecated }) => isDeprecated)
      .map(({ entryPoint, name }) => `${entryPoint} ${name}`);

    assert.deepEqual(marked.toSorted(), listed.toSorted());
  });

  it("never give one name to two things", () => {
    // The conventions name the one exception.
    const current = exported.filter(({ name, isDeprecated }) => !isDeprecated && name !== "Cluster");

    const ambiguous = [...Map.groupBy(current, ({ name }) => name)].filter(
      ([, all]) => new Set(all.map(({ origin }) => origin)).size > 1,
    );

    assert.deepEqual(
      ambiguous.map(([name, all]) => `${name}: ${all.map(({ entryPoint }) => entryPoint).join(", ")}`),
      [],
    );
  });
});

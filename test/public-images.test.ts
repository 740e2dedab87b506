import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { extraImageNames, extraImageRecipe } from "../toolchain/image-recipes.ts";

const root = join(import.meta.dirname, "..");
const unpublished = extraImageNames.filter((name) => !extraImageRecipe(name).isPublic).join("|");
const needsGo = new RegExp(`keelson\\.dev/(${unpublished}):|extraImages: \\[[^\\]]*"(${unpublished})"`);

function filesThatNeedGo(...patterns: readonly string[]): readonly (readonly [string, string])[] {
  const files = globSync([...patterns], { cwd: root });
  assert.notEqual(files.length, 0);
  return files
    .map((file) => [file, readFileSync(join(root, file), "utf8")] as const)
    .filter(([, text]) => needsGo.test(text));
}

describe("Images that only Go can build", () => {
  it("appear only in docs, templates and examples for local machines", () => {
    const found = filesThatNeedGo("README.md", "docs/**/*.md", "templates/*", "examples/*/*.{ts,cjs}");

    const remote = found.filter(
      ([file, text]) =>
        !(file.endsWith(".local.ts") || text.includes("LocalCluster")) ||
        /new (BareMetal|Existing|Eks|Gke|Aks)Cluster/.test(text),
    );

    assert.deepEqual(
      remote.map(([file]) => file),
      [],
    );
  });
});

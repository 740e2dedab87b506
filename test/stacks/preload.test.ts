import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";

const root = join(import.meta.dirname, "../..");
const program = `
import { createRequire, getCompileCacheDir } from "node:module";
const modules = Object.keys(createRequire(process.cwd() + "/").cache);
console.log(JSON.stringify({ cache: getCompileCacheDir() ?? "", modules }));`;

function run(...flags: readonly string[]): { readonly cache: string; readonly modules: readonly string[] } {
  const args = ["--conditions=keelson-source", ...flags, "--input-type=module", "--eval", program];
  const output = execFileSync(process.execPath, args, { cwd: root, env: {}, encoding: "utf8" });
  return JSON.parse(output) as ReturnType<typeof run>;
}

describe("keelson/preload", () => {
  it("turns on Node's compile cache, and loads or replaces no module of Pulumi", () => {
    const preloaded = run("--import=keelson/preload");

    assert.equal(run().cache, "");
    assert.ok(preloaded.cache.startsWith(join(root, ".keelson/compile-cache")), preloaded.cache);
    assert.deepEqual(
      preloaded.modules.filter((path) => path.includes("@pulumi")),
      [],
    );
  });
});

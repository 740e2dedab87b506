import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { join } from "node:path";

const program = `
import { createRequire } from "node:module";
import * as pulumi from "@pulumi/pulumi";
const loaded = Object.keys(createRequire(process.cwd() + "/").cache);
const isHeavy = loaded.some((path) => /node_modules.(typescript|@npmcli)/.test(path));
const answer = 42;
const { text } = await pulumi.runtime.serializeFunction(() => answer);
console.log(JSON.stringify({ isHeavy, text }));`;

function run(...flags: readonly string[]): { readonly isHeavy: boolean; readonly text: string } {
  const args = ["--conditions=keelson-source", ...flags, "--input-type=module", "--eval", program];
  const cwd = join(import.meta.dirname, "../..");
  return JSON.parse(execFileSync(process.execPath, args, { cwd, encoding: "utf8" })) as ReturnType<
    typeof run
  >;
}

describe("keelson/preload", () => {
  it("spares a program Pulumi's serializer until it serializes, with the same result", function () {
    this.timeout(60_000);

    const [plain, preloaded] = [run(), run("--import=keelson/preload")];

    assert.equal(plain.isHeavy, true);
    assert.match(plain.text, /answer: 42/);
    assert.deepEqual(preloaded, { isHeavy: false, text: plain.text });
  });
});

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { vendorPackage } from "../../cli/init/source.ts";

describe("The copy of keelson in a new project [needs npm]", () => {
  let folder: string;

  async function write(name: string, content: unknown): Promise<void> {
    const path = join(folder, "node_modules/keelson", name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, JSON.stringify(content));
  }
  const vendor = (): Promise<string> =>
    vendorPackage(folder, new AbortController().signal, join(folder, "node_modules/keelson"));

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-source-"));
    await write("package.json", {
      name: "keelson",
      version: "1.0.0",
      files: ["dist"],
      scripts: { prepare: "false" },
    });
    for (const name of ["dist/cli/main.js", "LICENSE", "README.md"]) await write(name, "first");
  });

  afterEach(() => rm(folder, { recursive: true }));

  it("names the commit that npm has installed, but not its URL", async () => {
    const resolved = "git+https://token@git.example.org/keelson.git#1a2b3c4";
    await write("../.package-lock.json", { packages: { "node_modules/keelson": { resolved } } });

    const tarball = join(folder, (await vendor()).replace("file:", ""));

    const manifest = String(execFileSync("tar", ["-xzOf", tarball, "package/package.json"]));
    assert.match(manifest, /"gitHead": "1a2b3c4"/);
    assert.doesNotMatch(manifest, /token/);
  });

  it("gets another path only when the code differs", async () => {
    const first = await vendor();

    await write("dist/.keelson/compile-cache/entry", "cached");
    assert.equal(await vendor(), first);
    await write("dist/cli/main.js", "second");
    assert.notEqual(await vendor(), first);
  });
});

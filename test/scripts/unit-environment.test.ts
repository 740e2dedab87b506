import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { withUnitEnvironment } from "../../scripts/testing/unit-environment.ts";
import { stubBinaries } from "../support/harness/stub-binaries.ts";
import { withTestPath } from "../support/harness/test-path.ts";

describe("The environment of the unit tests", () => {
  const before = process.env;

  afterEach(() => {
    process.env = before;
  });

  it("has none of the developer's programs, variables and settings, but the tests' own variables", async () => {
    const programs = await stubBinaries({ "unheard-of": "" });
    const HOME = mkdtempSync(join(tmpdir(), "keelson-home-"));
    writeFileSync(join(HOME, ".gitconfig"), "[user]\nname = Developer\n");
    const PATH = `/missing:${programs.path}:${before["PATH"]}`;
    process.env = { ...before, PATH, HOME, TZ: "JST-9", UNHEARD_OF: "set", KEELSON_SEED: "7" };
    const script =
      'command -v unheard-of; git -C / config user.name; echo "$UNHEARD_OF$KEELSON_SEED"; date +%z; umask';
    const umask = process.umask(0o077);

    try {
      const output = await withUnitEnvironment((env) =>
        Promise.resolve(execFileSync("sh", ["-c", script], { env: { ...process.env, ...env } })),
      );

      assert.equal(String(output), "7\n+0000\n0022\n");
    } finally {
      process.umask(umask);
      rmSync(HOME, { recursive: true });
      await programs.remove();
    }
  });

  for (const [line, expected] of [
    ["export LC_ALL=C PATH=/usr/sbin:/usr/bin:/sbin:/bin", "export LC_ALL=C PATH=$PATH"],
    ['export PATH="$PATH:/usr/local/sbin:/sbin"', 'export PATH="$PATH"'],
    ['export PATH="$BINARIES_PATH:/usr/bin"', 'export PATH="$BINARIES_PATH:$PATH"'],
  ] as const) {
    it(`keeps the system's folders from a host script that says ${line}`, () => {
      assert.equal(withTestPath(line), expected);
    });
  }
});

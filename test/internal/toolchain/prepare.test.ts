import assert from "node:assert/strict";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { KeelsonError } from "../../../internal/errors.ts";
import { prepare } from "../../../internal/toolchain/prepare.ts";

describe("prepare", () => {
  let directory: string;
  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "keelson-prepare-"));
  });
  afterEach(() => rm(directory, { recursive: true }));

  it("aborts the concurrent work when a build fails, and reports the build's error", async () => {
    await mkdir(join(directory, "bin"));
    const go = '#!/bin/sh\n[ "$1" = env ] && echo go1.26.8 && exit\necho no such thing; exit 1\n';
    await writeFile(join(directory, "bin/go"), go, { mode: 0o755 });
    let wasEnded = false;
    const beside = async ({ signal }: { signal?: AbortSignal }): Promise<void> => {
      await new Promise((resolve) => signal?.addEventListener("abort", resolve));
      wasEnded = true;
    };

    const env = { PATH: `${join(directory, "bin")}:${process.env["PATH"]}` };
    const cache = join(directory, "cache");
    const attempt = prepare({
      kubernetes: "1.35.4",
      tools: ["pulumi"],
      sources: ["build"],
      cache,
      env,
      beside,
    });
    await assert.rejects(attempt, (error) => {
      assert.ok(KeelsonError.is(error));
      assert.equal(error.code, "KEELSON_BUILD_FAILED");
      assert.match(error.message, /no such thing/);
      return true;
    });
    assert.ok(wasEnded);
  });
});

import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { batchOf } from "../../../internal/ssh/batch.ts";
import { checksumMismatch } from "../../../internal/ssh/file-commands.ts";

describe("a batch of actions", () => {
  let cwd: string;

  beforeEach(() => {
    cwd = mkdtempSync(join(tmpdir(), "keelson-batch-"));
  });

  afterEach(() => {
    rmSync(cwd, { recursive: true });
  });

  it("has a command line that reveals nothing of its files and input", () => {
    const commandWith = (secret: string): string | undefined =>
      batchOf([
        { path: "/key", content: secret },
        { command: "cat", stdin: secret },
      ])?.command.replace(/^SEPARATOR=.*/m, "");

    assert.equal(commandWith("hunter22"), commandWith("a longer secret"));
  });

  it("installs no part of a file, and goes no further, if its input is cut off", () => {
    const cut = { path: join(cwd, "cut"), content: "x".repeat(100) };
    const batch = batchOf([{ path: join(cwd, "whole"), content: "1" }, cut, { command: "touch ran" }])!;

    const { status, stderr } = spawnSync("sh", ["-c", batch.command], {
      cwd,
      input: batch.stdin.subarray(0, -50),
    });

    assert.equal(status, checksumMismatch);
    assert.equal(batch.lastBegun(String(stderr)).action, cut);
    assert.deepEqual(readdirSync(cwd), ["whole"]);
  });

  it("starts no further action once its connection is closed", async () => {
    const batch = batchOf([
      { command: "until [ -e closed ]; do sleep 0.01; done" },
      { command: "touch ran" },
    ])!;
    const shell = spawn("sh", ["-c", batch.command], { cwd });
    shell.stdin.end(batch.stdin);
    await once(shell.stderr, "data");

    await once(shell.stderr.destroy(), "close");
    writeFileSync(join(cwd, "closed"), "");
    await once(shell, "exit");

    assert.deepEqual(readdirSync(cwd), ["closed"]);
  });
});

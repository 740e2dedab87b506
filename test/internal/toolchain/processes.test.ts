import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";

describe("startTime", () => {
  it("is the same in every time zone on macOS, so that a lock's owner is not taken for dead [needs ps]", () => {
    const program = `
      import { startTime } from "./internal/toolchain/processes.ts";
      Object.defineProperty(process, "platform", { value: "darwin" });
      console.log(await startTime(process.ppid));`;

    const [utc = "", tokyo] = ["UTC0", "JST-9"].map((TZ) =>
      execFileSync(process.execPath, ["-e", program], { env: { ...process.env, TZ }, encoding: "utf8" }),
    );

    assert.match(utc, /\d\d:\d\d:\d\d/);
    assert.equal(tokyo, utc);
  });
});

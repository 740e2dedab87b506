import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { repeatOnChange, requireWatchable } from "../../cli/up/watch.ts";

describe("keelson up --watch", () => {
  let folder = "";

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "keelson-watch-"));
    mkdirSync(join(folder, "src"));
    writeFileSync(join(folder, "src/app.js"), "0");
  });

  afterEach(() => {
    rmSync(folder, { recursive: true });
  });

  for (const watched of [".", "src/app.js"]) {
    it(`updates again after each failed update during which an editor replaces a file of "${watched}"`, async () => {
      const stop = new AbortController();
      let runs = 0;
      const run = (): Promise<number> => {
        runs += 1;
        if (runs === 4) stop.abort();
        writeFileSync(join(folder, "src/draft"), String(runs));
        renameSync(join(folder, "src/draft"), join(folder, "src/app.js"));
        return Promise.resolve(runs);
      };

      assert.equal(await repeatOnChange([join(folder, watched)], run, stop.signal), 4);
    });
  }

  it("refuses a path that does not exist", () => {
    assert.throws(() => requireWatchable([join(folder, "web")]), /Cannot watch ".*web": it does not exist/);
  });
});

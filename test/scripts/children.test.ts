import assert from "node:assert/strict";
import { mkdtemp, readFile, rm, watch } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { Children } from "../../scripts/testing/children.ts";
import { scheduleE2eFiles } from "../../scripts/testing/e2e.ts";
import { findLeftovers } from "../../scripts/testing/leftovers.ts";

let directory: string;
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), "keelson-children-"));
});
afterEach(async () => {
  await rm(directory, { recursive: true });
});

/** Resolves when the child wrote the file of this name. */
async function appears(name: string): Promise<void> {
  for await (const event of watch(directory)) if (event.filename === name) return;
}

describe("Children", () => {
  it("returns the exit code and both streams of a quiet child", async () => {
    const program = "console.log('out'); console.error('err'); process.exitCode = 3;";

    const { exitCode, output } = await new Children().node(["-e", program], { quiet: true });

    assert.equal(exitCode, 3);
    assert.deepEqual(output.trim().split("\n").sort(), ["err", "out"]);
  });

  it("passes an interrupt on once, to the child and to what the child started", async () => {
    const grandchild = `
      process.on('SIGINT', () => { require('fs').appendFileSync('${directory}/grandchild', 'x'); process.exit(0); });
      require('fs').writeFileSync('${directory}/ready', '');
      setInterval(() => {}, 1000);`;
    const program = `
      let count = 0;
      process.on('SIGINT', () => { count += 1; });
      require('child_process').spawn(process.execPath, ['-e', ${JSON.stringify(grandchild)}])
        .on('close', () => { console.log('signals: ' + count); });`;
    const children = new Children();
    const ready = appears("ready");
    const running = children.node(["-e", program], { quiet: true });
    await ready;

    children.interrupt();

    assert.equal((await running).output, "signals: 1\n");
    assert.equal(await readFile(join(directory, "grandchild"), "utf8"), "x");
    assert.equal(children.interrupted, true);
  });
});

describe("findLeftovers()", () => {
  it("names a process that was given the state folder, and nothing once it is gone", async () => {
    const state = join(directory, "state");
    const children = new Children();
    const ready = appears("ready");
    const program = `require('fs').writeFileSync('${directory}/ready', ''); setInterval(() => {}, 1000);`;
    const running = children.node(["-e", program], { env: { KEELSON_STATE: state }, quiet: true });
    await ready;

    const left = await findLeftovers(state);
    children.interrupt();
    await running;

    assert.equal(left.length, 1);
    assert.match(left[0] ?? "", /^process \d+: .*node/);
    assert.deepEqual(await findLeftovers(state), []);
  });
});

describe("scheduleE2eFiles()", () => {
  const file = (name: string): string => `test/e2e/${name}.test.ts`;

  it("keeps the files with machines apart, starts the slowest first, and runs clusters alone", () => {
    const long = "test/long/clusters/ha.test.ts";
    const files = [...["another", "start", "remote", "package", "machines"].map(file), long];

    assert.deepEqual(scheduleE2eFiles(files), {
      parallel: [[file("machines"), file("remote")], [file("package")], [file("another")]],
      last: [file("start"), long],
    });
  });

  it("has one list for one file", () => {
    assert.deepEqual(scheduleE2eFiles([file("package")]), { parallel: [[file("package")]], last: [] });
  });
});

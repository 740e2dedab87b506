import assert from "node:assert/strict";
import { chmodSync } from "node:fs";
import { delimiter, join } from "node:path";
import { findPatchObstacles } from "../../scripts/pins/newer-patches.ts";
import { shipped, shippedCharts } from "../../scripts/pins/shipped.ts";
import { heldPatches, upstreamModules } from "../../scripts/pins/upstream-modules.ts";
import { useFileTrees } from "../support/harness/file-tree.ts";

describe("the release's check for newer patches", () => {
  const tree = useFileTrees();
  const components = [...shipped(), ...shippedCharts()];

  /** `go list -m -versions` prints the module and its versions on one line. Other modules have only an old release. */
  async function obstaclesWith(module: string, answer: string): Promise<readonly string[]> {
    const go = `#!/bin/sh\nif [ "$4" = "${module}" ]; then ${answer}; else echo "$4 v0.0.1"; fi\n`;
    const [folder, path] = [tree({ go }), process.env["PATH"]];
    chmodSync(join(folder, "go"), 0o755);
    process.env["PATH"] = [folder, path].join(delimiter);
    return await findPatchObstacles().finally(() => (process.env["PATH"] = path));
  }

  it("knows the Go module of exactly the shipped components", () => {
    const names = new Set(components.map(({ name }) => name));

    assert.deepEqual(Object.keys(upstreamModules).toSorted(), [...names].toSorted());
  });

  it("names the newest patch, and ignores later minors and prereleases", async () => {
    const listed = "echo $4 v2.3.1 v2.3.99 v2.3.100 v2.3.101-rc.1 v2.4.0";

    const obstacles = await obstaclesWith("github.com/containerd/containerd/v2", listed);

    assert.equal(obstacles.length, 1);
    assert.match(obstacles[0]!, /Cannot release with containerd [\d.]+: 2\.3\.100 is available/);
  });

  it("accepts a patch with a recorded reason, but not the one after it", async () => {
    const [name = "", held = ""] = Object.keys(heldPatches)[0]!.split(" ");
    const module = upstreamModules[name] as string;

    assert.deepEqual(await obstaclesWith(module, `echo $4 v${held}`), []);
    assert.match((await obstaclesWith(module, `echo $4 v${held} v${held}0`)).join(), /0 is available/);
  });

  for (const [title, answer] of [
    ["fails", "echo 'dial tcp: connection refused' >&2; exit 1"],
    ["lists nothing", "echo $4"],
  ] as const) {
    it(`does not take a component for current if Go ${title}`, async () => {
      const obstacles = await obstaclesWith("github.com/opencontainers/runc", answer);

      assert.match(obstacles.join(), /Cannot release with runc [\d.]+: its patches are unknown/);
    });
  }
});

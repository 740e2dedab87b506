import assert from "node:assert/strict";
import { mkdir, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { recordedKubernetes } from "../../scripts/local/recorded.ts";
import { project, stack } from "../../scripts/local/stack.ts";
import { openState, stackFile } from "../../stacks/state/state-folder.ts";
import { useFileTrees } from "../support/harness/file-tree.ts";

describe("the Kubernetes version of the demo's clusters", () => {
  const tree = useFileTrees();
  const type = "keelson:index:ClusterHosts";

  for (const [title, resources, expected] of [
    ["is unknown before they exist", [], undefined],
    ["comes from the outputs", [{ type, outputs: { kubernetes: "1.35.12" } }], "1.35.12"],
    [
      "comes from the inputs of an older state",
      [{ type, inputs: { cluster: { kubernetes: "1.34.7" } } }],
      "1.34.7",
    ],
    ["is the first default if the state has none", [{ type }], "1.35.4"],
  ] as const) {
    it(title, async () => {
      const state = await openState(tree({}));
      const file = stackFile(state, project, stack);
      await mkdir(dirname(file), { recursive: true });
      await writeFile(file, JSON.stringify({ checkpoint: { latest: { resources } } }));

      assert.equal(await recordedKubernetes(state), expected);
    });
  }
});

import assert from "node:assert/strict";
import { recordPath } from "../../../fleet/store/stack-records.ts";
import { skippedDeleteHooks } from "../../../stacks/provider/skipped-hooks.ts";

describe("skippedDeleteHooks", () => {
  const app = { stack: "shop/prod", cluster: "edge", inventory: { name: "keelson-db", namespace: "db" } };

  for (const [title, target, release, expected] of [
    ["skips all in a rollback to an older release", { from: "old", state: "reverting" }, "old", true],
    ["skips all in the rollback of a first release", { from: null, state: "reverting" }, null, true],
    ["skips all on a cluster that missed the rollback", { from: "old", state: "stranded" }, "old", true],
    ["skips none in a removal after a rollback", { from: "old", state: "reverted" }, null, []],
    ["skips none in a removal after a first release", { from: null, state: "verified" }, null, []],
  ] as const) {
    it(title, async () => {
      const record = { version: 2, rollout: { targets: { edge: target } } };
      const readRecord = (name: string): Promise<unknown> =>
        Promise.resolve(name === recordPath(app.stack, "rollouts", "db") ? record : undefined);

      assert.deepEqual(
        await skippedDeleteHooks(() => Promise.resolve({ readRecord }), {
          ...app,
          store: "s3://releases",
          release,
        }),
        expected,
      );
    });
  }
});

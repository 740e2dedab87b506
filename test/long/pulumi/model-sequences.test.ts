import assert from "node:assert/strict";
import { randomInt } from "node:crypto";
import { describeLong } from "../../support/harness/long.ts";
import { runSeed } from "../../support/model/sequence.ts";

const chosen = process.env["TEST_SEEDS"];
assert.match(chosen ?? "1", /^\d+(,\d+)*$/u, "Set TEST_SEEDS to numbers and commas, such as 7,21");
// A seed that has passed rarely finds more, so each run tries new ones. The titles name them.
const seeds = chosen?.split(",").map(Number) ?? Array.from({ length: 2 }, () => randomInt(1, 1_000_000));

describeLong("random Pulumi commands, program edits and outside events", () => {
  for (const seed of seeds) {
    it(`keep the guarantees for 50 steps of seed ${seed}`, async () => {
      await runSeed(seed, 50);
    });
  }
});

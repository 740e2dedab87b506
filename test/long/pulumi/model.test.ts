import { runSeed } from "../../support/model/sequence.ts";

describe("random Pulumi commands, program edits and outside events", () => {
  // This seed has many kinds of steps early, and no kill, whose moment would differ between runs.
  it("keep the guarantees in a short sequence", async () => {
    await runSeed(141, 24);
  });
});

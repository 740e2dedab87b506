import assert from "node:assert/strict";
import { Totals } from "../../scripts/testing/totals.ts";

describe("The totals of npm test", () => {
  it("repeat the name and the last lines of each failure", () => {
    const totals = new Totals();
    const progress = Array.from({ length: 100 }, (_, index) => `step ${index}`);
    const evidence = [...progress, "error: the cause", ""].join("\n");

    totals.add({ passed: 3, failed: 1, skipped: 0, failures: [{ name: "adds a worker", evidence }] });

    assert.match(totals.recap, /^FAILED adds a worker\n {4}step 81\n.* {4}error: the cause\n$/s);
  });
});

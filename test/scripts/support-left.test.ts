import assert from "node:assert/strict";
import { findSupportObstacles } from "../../scripts/kubernetes/support-left.ts";

describe("The default Kubernetes of a release", () => {
  it("may have exactly five months of support left", () => {
    assert.deepEqual(findSupportObstacles("1.35.12", new Date("2026-09-28T23:59Z")), []);
  });

  it("is refused a day later", () => {
    assert.match(
      findSupportObstacles("1.35.12", new Date("2026-09-29")).join(),
      /support ends on 2027-02-28/,
    );
  });
});

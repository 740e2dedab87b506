import assert from "node:assert/strict";
import type { ValueRecord } from "../../../../stacks/provider/core/values.ts";
import { Harness } from "../support/harness.ts";
import { services } from "../support/inputs.ts";

describe("The system services of a cluster", () => {
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
  });

  afterEach(() => {
    harness.stop();
  });

  it("need an update for drift, and only cause a warning if they are not ready", async () => {
    const drift = { host: "edge", what: "install kube-proxy" };
    harness.world.pending = [drift, { host: "edge", what: "wait until CoreDNS is ready", kind: "wait" }];

    const { outputs } = await harness.read("ClusterServices", {
      id: "edge",
      inputs: services(),
      outputs: {},
    });

    assert.deepEqual((outputs as ValueRecord)["pending"], [drift]);
    assert.match(harness.notes.join(), /does not wait until CoreDNS is ready/u);
  });
});

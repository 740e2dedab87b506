import assert from "node:assert/strict";
import { withRecoveryKey } from "../../../../bootstrap/index.ts";
import type { Identity } from "../../../../clusters/identity.ts";
import { reveal, type ValueRecord } from "../../../../stacks/provider/core/values.ts";
import { Harness, type State } from "../support/harness.ts";
import { controlPlane } from "../support/inputs.ts";

describe("the generation of a cluster's keys", () => {
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
  });

  afterEach(() => {
    harness.stop();
  });

  async function made(type: string, inputs: ValueRecord): Promise<State> {
    const { id, outputs } = await harness.create(type, inputs);
    return { id, inputs, outputs };
  }

  const identityIn = (outputs: unknown): Identity =>
    reveal((outputs as ValueRecord)["identity"] ?? null) as Identity;

  it("exchanges them when it is another one, keeps those of before, and shows that in a preview", async () => {
    const state = await made("ClusterIdentity", { name: "east" });
    const second = { name: "east", generation: 2 };
    assert.deepEqual((await harness.diff("ClusterIdentity", state, second)).properties, ["generation"]);
    for (const preview of [true, false]) {
      const { outputs } = await harness.update("ClusterIdentity", state, second, preview);
      const { accepted = [], serviceAccount } = identityIn(outputs);
      assert.equal(serviceAccount.privateKey, "private 2");
      assert.deepEqual(
        accepted.map((former) => former.serviceAccount.privateKey),
        [identityIn(state.outputs).serviceAccount.privateKey],
      );
    }
  });

  it("leaves them when the program says it no more, or the same", async () => {
    const inputs = { name: "east", generation: 2 };
    const state = await made("ClusterIdentity", inputs);
    for (const same of [inputs, { name: "east" }])
      assert.deepEqual((await harness.diff("ClusterIdentity", state, same)).properties, []);
    const plane = await made("ControlPlane", { ...controlPlane(), keyGeneration: 2 });
    assert.deepEqual((await harness.diff("ControlPlane", plane, controlPlane())).properties, []);
  });

  it("is not created for an adopted cluster, which keeps its own", async () => {
    const own = identityIn((await made("ClusterIdentity", { name: "east" })).outputs);
    const adopted = { ...own, clusterId: "east-fedcba9876543210" } as unknown as ValueRecord;
    const { id, outputs } = await harness.create(
      "ClusterIdentity",
      { name: "east", adopted },
      { preview: true },
    );
    assert.equal(id, "east-fedcba9876543210");
    assert.deepEqual(identityIn(outputs), adopted);
  });

  it("is replaced by an adopted identity after a failed up has left a new one", async () => {
    const state = await made("ClusterIdentity", { name: "east" });
    const adopted = {
      ...identityIn(state.outputs),
      clusterId: "east-fedcba9876543210",
    } as unknown as ValueRecord;
    const inputs = { name: "east", adopted };

    const { properties } = await harness.diff("ClusterIdentity", state, inputs);
    const { outputs } = await harness.update("ClusterIdentity", state, inputs, false);

    assert.deepEqual(properties, ["adopted"]);
    assert.deepEqual(identityIn(outputs), adopted);
  });

  it("is not created in a run that recovers another cluster", async () => {
    await assert.rejects(
      harness.create("ClusterIdentity", { name: "east", besideRecovery: "eats" }),
      /only recovers cluster "eats"/,
    );
  });

  it("takes the recovery key that a repeated adoption brings", async () => {
    const state = await made("ClusterIdentity", { name: "east", recoverable: true });
    const { recovery: _, ...bare } = identityIn(state.outputs);
    const adopted = await withRecoveryKey(bare);
    const inputs = { name: "east", recoverable: true, adopted: adopted as unknown as ValueRecord };

    const { outputs } = await harness.update("ClusterIdentity", state, inputs, false);

    assert.equal(identityIn(outputs).recovery?.key, adopted.recovery.key);
  });

  it("adds a recovery key to an existing cluster with backups, once, and updates its control plane", async () => {
    const state = await made("ClusterIdentity", { name: "east" });
    const inputs = { name: "east", recoverable: true };
    const plane = await made("ControlPlane", {
      ...controlPlane(),
      identity: (state.outputs as ValueRecord)["identity"] ?? null,
    });

    const { outputs } = await harness.update("ClusterIdentity", state, inputs, false);
    const again = await harness.update("ClusterIdentity", { ...state, outputs }, inputs, false);

    const { recovery, ...rest } = identityIn(outputs);
    assert.deepEqual(rest, identityIn(state.outputs));
    assert.match(recovery?.key ?? "", /^AGE-SECRET-KEY-1/);
    assert.deepEqual(identityIn(again.outputs).recovery, recovery);
    const wanted = { ...controlPlane(), identity: (outputs as ValueRecord)["identity"] ?? null };
    assert.deepEqual((await harness.diff("ControlPlane", plane, wanted)).properties, ["identity.recovery"]);
  });
});

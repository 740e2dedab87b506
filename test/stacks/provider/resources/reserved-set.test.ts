import assert from "node:assert/strict";
import { bulkVariable, reservedOutputs } from "../../../../stacks/provider/apps/pending-changes.ts";
import { configMap } from "../../../support/delivery/objects.ts";
import { Harness } from "../support/harness.ts";

const release = `sha256:${"1".repeat(64)}`;
const inventory = { name: "keelson-shop", namespace: "shop" };
const inputs = {
  cluster: "edge",
  clusterId: "edge-id",
  store: "file:///releases",
  release,
  inventory,
  access: '{"name":"edge"}',
};

describe("A new set in a bulk update", () => {
  let harness: Harness;

  beforeEach(async () => {
    process.env[bulkVariable] = "true";
    harness = await Harness.start();
    harness.world.delivery.releases.set(release, [configMap("one")]);
  });

  afterEach(() => {
    Reflect.deleteProperty(process.env, bulkVariable);
    harness.stop();
  });

  it("enters the state alone, and is applied by the next update, whatever that is about", async () => {
    const { delivery } = harness.world;
    const { id, outputs } = await harness.create("AppliedSet", inputs);
    const { pending } = outputs as Readonly<Record<string, unknown>>;
    assert.deepEqual([{ pending }, delivery.live.size], [reservedOutputs("edge"), 0]);
    delivery.isWatched = () => false;

    await harness.update("AppliedSet", { id, inputs, outputs }, inputs);

    assert.equal(delivery.live.get("edge"), "version of one");
  });

  it("is applied by no update that only reserves, because its wave may not have begun", async () => {
    process.env[bulkVariable] = "reserve";
    const { delivery } = harness.world;
    const { id, outputs } = await harness.create("AppliedSet", inputs);
    const client = {
      ...(await delivery.connect({ kubeconfig: "" })),
      find: () => Promise.resolve({ metadata: inventory }),
    };

    await harness.update("AppliedSet", { id, inputs, outputs }, inputs);
    Object.assign(delivery, { connect: () => Promise.resolve(client) });
    await assert.rejects(harness.create("AppliedSet", inputs), /it is already there/);

    assert.equal(delivery.live.size, 0);
  });

  it("is not reserved where an inventory is already, which a rollback would then delete unjudged", async () => {
    const { delivery } = harness.world;
    const client = {
      ...(await delivery.connect({ kubeconfig: "" })),
      find: () => Promise.resolve({ metadata: inventory }),
    };
    Object.assign(delivery, { connect: () => Promise.resolve(client) });

    await harness.create("AppliedSet", inputs);

    assert.equal(delivery.live.get("edge"), "version of one");
  });
});

import assert from "node:assert/strict";
import { WebService } from "../../../constructs/index.ts";
import { BareMetalCluster, Workload } from "../../../stacks/index.ts";
import { programSettled } from "../../../stacks/pulumi-internals/after-program.ts";
import { mockStackState } from "../../../stacks/pulumi-internals/stack-state-sync.ts";
import { toStoredResources } from "../../../stacks/pulumi-internals/stack-state.ts";
import { type MockedEngine, mockEngine } from "../../support/engine/mocked-engine.ts";

describe("a Workload that waits for its pods on a cluster of the same stack", () => {
  let engine: MockedEngine;

  beforeEach(async () => {
    engine = await mockEngine();
  });

  afterEach(() => {
    engine.close();
  });

  async function comesAfterWorker(): Promise<boolean> {
    const cluster = new BareMetalCluster("edge", {
      controlPlane: { hosts: { cp1: { address: "10.0.0.11" } } },
      pools: { general: { hosts: { w1: { address: "10.0.0.21" } } } },
    });
    const { addresses } = new Workload("shop", {
      clusters: [cluster],
      engine: "set",
      wait: true,
      app: (chart) => new WebService(chart, "web", { image: "ghcr.io/acme/web:1", port: 8080 }),
    });
    await engine.valueOf(addresses);
    return engine.find("edge/shop").dependsOn.includes("edge-w1");
  }

  it("is first deployed after the workers have joined", async () => {
    assert.equal(await comesAfterWorker(), true);
  });

  it("is first deployed without waiting for a worker that has already joined", async () => {
    const urn = "urn:pulumi:stack::project::keelson:index:BareMetalCluster$keelson:index:WorkerNode::edge-w1";
    mockStackState(toStoredResources({ [urn]: {} }));

    assert.equal(await comesAfterWorker(), false);
  });

  for (const isChanged of [true, false]) {
    it(`${isChanged ? "waits" : "does not wait"} for the workers as an add-on with ${isChanged ? "a new" : "the same"} release`, async () => {
      const declare = async (): Promise<void> => {
        const hosts = { cp1: { address: "10.0.0.11" } };
        const pools = { general: { hosts: { w1: { address: "10.0.0.21" } } } };
        new BareMetalCluster("edge", { controlPlane: { hosts }, pools, platform: { storage: true } });
        await programSettled();
      };
      await declare();
      const applied = isChanged ? "sha256:0" : engine.find("edge/edge-storage").inputs["release"];
      const urn =
        "urn:pulumi:stack::project::keelson:index:Workload$keelson:index:AppliedSet::edge/edge-storage";
      const state = { [urn]: { outputs: { applied } } };
      engine = await mockEngine();
      engine.lookups["readStackResourceOutputs"] = () => ({ outputs: state });
      mockStackState(toStoredResources(state));

      await declare();

      const dependencies = ["edge-storage", "edge/edge-storage"].flatMap(
        (name) => engine.find(name).dependsOn,
      );
      assert.equal(dependencies.includes("edge-w1"), isChanged);
    });
  }

  it("gets later releases without waiting for the workers' updates", async () => {
    const urn = "urn:pulumi:stack::project::keelson:index:Workload$keelson:index:AppliedSet::edge/shop";
    mockStackState(toStoredResources({ [urn]: {} }));

    assert.equal(await comesAfterWorker(), false);
  });
});

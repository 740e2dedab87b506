import assert from "node:assert/strict";
import { WebService } from "../../../constructs/index.ts";
import { BareMetalCluster, Workload } from "../../../stacks/index.ts";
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

  it("gets later releases without waiting for the workers' updates", async () => {
    const urn = "urn:pulumi:stack::project::keelson:index:Workload$keelson:index:AppliedSet::edge/shop";
    mockStackState(toStoredResources({ [urn]: {} }));

    assert.equal(await comesAfterWorker(), false);
  });
});

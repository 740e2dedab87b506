import assert from "node:assert/strict";
import { shop } from "../../support/data/scenarios.ts";
import { SimulatedStack } from "../../support/data/simulated-stack.ts";
import { useFileTrees } from "../../support/harness/file-tree.ts";
import { MemoryCluster } from "../../support/kube/memory-cluster.ts";

describe("A guard that cannot read a cluster which the provider reaches", () => {
  const tree = useFileTrees();
  const former = { ...process.env };
  const app = { engine: "set", items: [{ name: "settings", kind: "settings" }] } as const;
  let cluster: MemoryCluster;
  let stack: SimulatedStack;

  beforeEach(async () => {
    process.env["KEELSON_STATE"] = tree({});
    cluster = await MemoryCluster.start();
    stack = new SimulatedStack(cluster, { readsCluster: true });
    assert.ok((await stack.up(shop(app))).isOk);
    // Only the program uses the network.
    await cluster.stop();
  });

  afterEach(() => {
    process.env = { ...former };
  });

  for (const [what, renamed] of [
    ["name", { name: "core" }],
    ["clusterId", { name: "edge", clusterId: "other" }],
  ] as const) {
    it(`refuses to delete the app of a cluster that may only have a new ${what}`, async () => {
      const { isOk, output } = await stack.up(shop(app, renamed));

      assert.match(output, /is unreachable, so it may be the same one/u);
      assert.ok(!isOk);
      assert.ok([...cluster.objects.keys()].some((path) => path.endsWith("/configmaps/settings")));
    });
  }
});

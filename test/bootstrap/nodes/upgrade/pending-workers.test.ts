import assert from "node:assert/strict";
import { poolLabel } from "../../../../bootstrap/core/api/node-settings.ts";
import type { NodeFacts } from "../../../../bootstrap/core/host/node-facts.ts";
import { Joins } from "../../../../bootstrap/nodes/drain/joins.ts";
import { checkDrains } from "../../../../bootstrap/nodes/upgrade/check-drains.ts";
import { withoutPendingWorkers } from "../../../../bootstrap/nodes/upgrade/kubelet-version.ts";
import { drainAnnotation } from "../../../../internal/kube/drain.ts";
import { bundle, operationOn } from "../../../support/bootstrap/bootstrap.ts";
import { FakeCluster, fakeNode, fakePod } from "../../../support/kube/fake-cluster.ts";

describe("an upgrade with a worker that is down", () => {
  const down: NodeFacts = {
    ready: false,
    reason: "",
    schedulable: true,
    labels: { [poolLabel]: "canary" },
    taints: [],
    annotations: {},
    kubeletVersion: "1.34.4",
  };
  const upgraded = { ...down, ready: true, kubeletVersion: bundle.kubernetes };
  const soak = { pools: ["canary"], seconds: 1 };

  const rows = [
    ["does not wait for it", { w1: down, w2: upgraded }, true, ["w2"]],
    ["waits for one that went down in this run", { w1: down, w2: upgraded }, false, ["w1", "w2"]],
    [
      "waits for one that has the new version",
      { w1: { ...upgraded, ready: false }, w2: upgraded },
      true,
      ["w1", "w2"],
    ],
    [
      "waits for one that it has drained",
      { w1: { ...down, annotations: { [drainAnnotation]: "true" } }, w2: upgraded },
      true,
      ["w1", "w2"],
    ],
    ["waits for it if its wave has no other node", { w1: down }, true, ["w1"]],
  ] as const;
  for (const [title, nodes, isDeferred, counted] of rows) {
    it(title, () => {
      const joins = new Joins();
      if (isDeferred) joins.defer("w1");

      const left = withoutPendingWorkers(new Map<string, NodeFacts>(Object.entries(nodes)), {
        joins,
        bundle,
        soak,
      });

      assert.deepEqual([...left.keys()], counted);
    });
  }

  describe("before it starts", () => {
    let api: FakeCluster;

    beforeEach(async () => {
      const status = {
        conditions: [{ type: "Ready", status: "Unknown" }],
        nodeInfo: { kubeletVersion: "v1.35.4" },
      };
      const nodes = [{ ...fakeNode("w1"), status }, fakeNode("w2")];
      api = await FakeCluster.start(nodes, [fakePod("naked", "w1", { ownerReferences: [] })]);
    });
    afterEach(() => api.stop());

    function check(kubernetes: string, kubelets: Readonly<Record<string, string>> = {}): Promise<void> {
      const access = { kubeconfig: api.kubeconfig, controlPlane: [], isDirect: true };
      const request = { cluster: { name: "edge", kubernetes }, policies: { w1: {} }, access, kubelets };
      return checkDrains(operationOn([]).operation, request);
    }

    it("ignores its pods, and trusts its Node over an older record", () => check("1.36.3", { w1: "1.31.0" }));

    it("refuses to leave it more than three minor versions behind", async () => {
      await assert.rejects(check("1.39.0"), /w1: runs kubelet 1\.35\.4 .* more than 3 minor versions/);
    });

    it("goes by the record if the Node is gone", async () => {
      api.nodes.delete("w1");

      await assert.rejects(check("1.36.3", { w1: "1.32.0" }), /w1: runs kubelet 1\.32\.0/);
    });
  });
});

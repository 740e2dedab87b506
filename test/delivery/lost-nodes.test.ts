import assert from "node:assert/strict";
import { withValue } from "../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { AppCluster } from "../support/delivery/app-cluster.ts";
import { database, node, ownedBy, pod, running, web } from "../support/delivery/app-objects.ts";
import { annotated } from "../support/delivery/objects.ts";

const wait = { wait: true };
const updateStrategy = { type: "RollingUpdate", rollingUpdate: { maxUnavailable: 1 } };
const agent = annotated(
  { ...web("agent:2", "agent", { updateStrategy }), kind: "DaemonSet" },
  { "deprecated.daemonset.template.generation": "2" },
);

describe("A workload with a pod on an unreachable node", () => {
  let cluster: AppCluster;

  /** Applies a workload, and gives it pods of these revisions. The last one is on the unreachable node. */
  async function arrange(workload: KubeObject, revisions: readonly string[], status: object): Promise<void> {
    const { name } = workload.metadata;
    cluster = new AppCluster();
    await cluster.apply([workload]);
    cluster.change(workload, { status: { observedGeneration: 1, ...status } });
    for (const [index, revision] of revisions.entries()) {
      const isLost = index === revisions.length - 1;
      const labels = { app: name, "controller-revision-hash": revision };
      const metadata = { labels, ...ownedBy(cluster.live(workload)) };
      cluster.add(
        node(`node-${index}`, isLost ? "Unknown" : "True"),
        pod(`${name}-${index}`, { metadata, spec: { nodeName: `node-${index}` }, status: running(!isLost) }),
      );
    }
  }

  const arrangeAgent = (revisions: readonly string[]): Promise<void> =>
    arrange(agent, revisions, {
      desiredNumberScheduled: 3,
      currentNumberScheduled: 3,
      updatedNumberScheduled: revisions.filter((each) => each === "new").length,
      numberReady: 2,
      numberAvailable: 2,
    });

  function addRevisions(...hashes: readonly string[]): void {
    for (const [revision, hash] of hashes.entries()) {
      const labels = { app: "agent", "controller-revision-hash": hash };
      const metadata = { name: hash, namespace: "shop", labels, ...ownedBy(cluster.live(agent)) };
      cluster.add({ apiVersion: "apps/v1", kind: "ControllerRevision", metadata, revision });
    }
  }

  it("is ready if all its other pods are, unless the caller counts lost nodes", async () => {
    await arrangeAgent(["new", "new", "old"]);
    addRevisions("old", "new");

    await cluster.apply([agent], wait);

    assert.deepEqual(cluster.log, []);
    assert.equal((await cluster.health()).state, "healthy");
    assert.equal((await cluster.health({ countsLostNodes: true })).state, "progressing");
  });

  it("is not ready if the node is reachable, or if RBAC hides the nodes", async () => {
    await arrangeAgent(["new", "new", "old"]);
    addRevisions("old", "new");
    cluster.refuse(/GET .*\/nodes$/u);
    assert.equal((await cluster.health()).state, "progressing");

    cluster.intercept = () => undefined;
    cluster.add(node("node-2", "True"), node("elsewhere", "Unknown"));
    assert.equal((await cluster.health()).state, "progressing");
  });

  it("gets its next outdated pod deleted by a release that waits, but not by a health check", async () => {
    await arrangeAgent(["new", "old", "old"]);
    addRevisions("old", "new");
    assert.equal((await cluster.health()).state, "progressing");
    assert.deepEqual(cluster.log, []);

    await assert.rejects(cluster.apply([agent], wait), /pods on unreachable nodes \(node-2\)/u);

    assert.deepEqual(cluster.log, ["deleted Pod/agent-1"]);
  });

  describe("or on one that is broken and still reports", () => {
    const [monday, tuesday = "", wednesday] = [4, 5, 6].map((day) => `2027-01-0${day}T08:00:00Z`);
    const notReady = { type: "Ready", status: "False", lastTransitionTime: monday };
    const noNetwork = { ...notReady, message: "container runtime network not ready: NetworkReady=false" };
    const pressure = { type: "DiskPressure", status: "True", lastTransitionTime: monday };

    /** The last node has this condition, and its kubelet has accepted a pod of the template of Tuesday. */
    async function arrangeBroken(
      condition: object,
      { second = "new", phase = "Pending", revision = {} } = {},
    ): Promise<void> {
      await arrangeAgent(["new", second, "new"]);
      const labels = { app: "agent", "controller-revision-hash": "new", "pod-template-generation": "2" };
      const metadata = { labels, ...ownedBy(cluster.live(agent)) };
      cluster.add(
        { ...node("node-2", "True"), status: { conditions: [condition] } },
        pod("agent-2", { metadata, spec: { nodeName: "node-2" }, status: { phase, startTime: tuesday } }),
        {
          apiVersion: "apps/v1",
          kind: "ControllerRevision",
          metadata: { name: "new", namespace: "shop", creationTimestamp: tuesday, ...metadata, ...revision },
          revision: 1,
        },
      );
    }

    const reverted = {
      creationTimestamp: "2027-01-01T08:00:00Z",
      managedFields: [{ manager: "k", time: tuesday }],
    };
    for (const [title, condition, options] of [
      ["was not Ready before the release", notReady, {}],
      ["had no pod network", noNetwork, {}],
      ["rejects its pod for a full disk", pressure, { phase: "Failed" }],
      ["was not Ready before a revert", notReady, { revision: reverted }],
    ] as const) {
      it(`is ready, with a warning, if that node ${title}`, async () => {
        await arrangeBroken(condition, options);
        const warnings: string[] = [];

        await cluster.apply([agent], {
          ...wait,
          onEvent: (event) => void (event.type === "warning" && warnings.push(event.message)),
        });

        assert.deepEqual(warnings, ["it is ready, except on unhealthy nodes (node-2)"]);
      });
    }

    it("gets its next outdated pod deleted", async () => {
      await arrangeBroken(notReady, { second: "old" });

      await assert.rejects(cluster.apply([agent], wait), /pods on unhealthy nodes \(node-2\)/u);

      assert.deepEqual(cluster.log, ["deleted Pod/agent-1"]);
    });

    it("fails, and keeps its other pods, if the release may have broken the node", async () => {
      for (const second of ["new", "old"]) {
        await arrangeBroken({ ...pressure, lastTransitionTime: wednesday }, { second, phase: "Failed" });

        await assert.rejects(cluster.apply([agent], wait), { code: "KEELSON_TIMEOUT" });

        assert.deepEqual(cluster.log, []);
      }
    });

    it("is not ready if it may be the CNI plugin that the node lacks", async () => {
      await arrangeBroken(noNetwork);
      const live = withValue(cluster.live(agent), "spec.template.spec.hostNetwork", true) as KubeObject;
      cluster.add(live);

      assert.equal((await cluster.health()).state, "progressing");
    });
  });

  it("fails the release if it is a StatefulSet whose rollout has stopped, and keeps its pods", async () => {
    await arrange(database(), ["old", "old"], { replicas: 2, readyReplicas: 2, updateRevision: "new" });

    await assert.rejects(cluster.apply([database()], wait), /has failed: Kubernetes stops its rollout/u);

    assert.deepEqual(cluster.names("pods"), ["db-0", "db-1"]);
  });
});

import assert from "node:assert/strict";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import {
  isReadyOnReachableNodes,
  isStoppedByLostPods,
  placePods,
  stalledPods,
} from "../../../../internal/kube/model/readiness-nodes.ts";

const terminating = { deletionTimestamp: "2026-01-01T00:00:00Z" };
const old = { labels: {} };

function pod(nodeName: string, metadata: object = {}, isReady = nodeName !== "lost"): KubeObject {
  const labels = { "pod-template-generation": "2", "controller-revision-hash": "2" };
  const status = { conditions: [{ type: "Ready", status: isReady ? "True" : "False" }] };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name: nodeName, labels, ...metadata },
    spec: { nodeName },
    status,
  };
}

/** Wants three pods, of which two are ready. */
function replicated(kind: string, updatedReplicas = 3): KubeObject {
  const status = { replicas: 3, readyReplicas: 2, updatedReplicas, updateRevision: "2" };
  return { apiVersion: "apps/v1", kind, metadata: { name: "web" }, spec: { replicas: 3 }, status };
}

/** Wants three pods, of which two are ready and two are updated. */
function daemonSet(status: object = {}, maxUnavailable: number | string = 1): KubeObject {
  const counts = { desiredNumberScheduled: 3, currentNumberScheduled: 3, updatedNumberScheduled: 2 };
  return {
    apiVersion: "apps/v1",
    kind: "DaemonSet",
    metadata: { name: "agent", annotations: { "deprecated.daemonset.template.generation": "2" } },
    spec: { updateStrategy: { type: "RollingUpdate", rollingUpdate: { maxUnavailable } } },
    status: { ...counts, numberReady: 2, numberAvailable: 2, ...status },
  };
}

describe("Readiness beside a lost node", () => {
  const stuck = pod("lost", { ...old, ...terminating });
  const foreign = pod("lost", { ownerReferences: [{ kind: "Node", uid: "lost" }] });
  for (const [title, workload, pods, isReady] of [
    ["leaves out a Deployment's pod there", replicated("Deployment"), [pod("w2"), pod("lost")], true],
    [
      "waits for the successor of a Deployment's evicted pod",
      replicated("Deployment"),
      [pod("w2"), stuck],
      false,
    ],
    ["waits for a Deployment's rollout", replicated("Deployment", 2), [pod("w2"), pod("lost")], false],
    ["leaves out a StatefulSet's terminating pod", replicated("StatefulSet", 2), [pod("w2"), stuck], true],
    [
      "waits for a StatefulSet's old pod elsewhere",
      replicated("StatefulSet", 2),
      [pod("w2", old), pod("lost")],
      false,
    ],
    ["leaves out a DaemonSet's terminating pod", daemonSet(), [pod("w2"), stuck], true],
    ["waits for a DaemonSet's old pod elsewhere", daemonSet(), [pod("w2", old), pod("lost")], false],
    ["waits for an unready pod elsewhere", daemonSet(), [pod("w2", {}, false), stuck], false],
    [
      "does not count a pod that is no longer wanted",
      daemonSet({ numberMisscheduled: 1 }),
      [pod("w2"), stuck],
      false,
    ],
    ["does not count another owner's pod", daemonSet(), [pod("w2"), foreign], false],
  ] as const) {
    it(title, () => {
      assert.equal(
        isReadyOnReachableNodes(workload, placePods(workload, [pod("w1"), ...pods], ["lost"])),
        isReady,
      );
    });
  }

  for (const [title, workload, pods, names] of [
    ["replaces as many pods as maxUnavailable allows", daemonSet({}, "10%"), [pod("w2", old)], ["w1"]],
    ["replaces no pod while a new one is unready", daemonSet(), [pod("w2", {}, false)], []],
    [
      "goes on beside a new pod that never started on a lost node",
      daemonSet(),
      [pod("w2"), pod("lost")],
      ["w1"],
    ],
    [
      "replaces no pod once a new one has lost its node",
      daemonSet(),
      [pod("w2"), { ...pod("lost"), status: { startTime: "2026-01-01T00:00:00Z" } }],
      [],
    ],
    ["replaces no pod while another is missing", daemonSet(), [], []],
    ["replaces no pod before minReadySeconds", daemonSet({ numberAvailable: 1 }), [pod("w2")], []],
    ["replaces no pod while the controller can", daemonSet({}, 2), [pod("w2")], []],
    ["replaces no pod of a DaemonSet that surges", daemonSet({}, 0), [pod("w2")], []],
  ] as const) {
    it(title, () => {
      const next = stalledPods(workload, placePods(workload, [pod("w1", old), stuck, ...pods], ["lost"]));

      assert.deepEqual(
        next.map(({ metadata }) => metadata.name),
        names,
      );
    });
  }

  const [below, above] = [pod("w1", { ...old, name: "web-0" }), pod("w1", { ...old, name: "web-2" })];
  const [parallel, recreate] = [{ podManagementPolicy: "Parallel" }, { strategy: { type: "Recreate" } }];
  for (const [title, kind, spec, others, isStopped] of [
    ["an ordered StatefulSet", "StatefulSet", {}, [above], true],
    ["a StatefulSet's only pod", "StatefulSet", {}, [], true],
    ["an updated StatefulSet", "StatefulSet", {}, [pod("w1", { name: "web-0" })], false],
    ["parallel pods before the lost one", "StatefulSet", parallel, [above], false],
    ["parallel pods after the lost one", "StatefulSet", parallel, [below], true],
    ["an OnDelete StatefulSet", "StatefulSet", { updateStrategy: { type: "OnDelete" } }, [below], false],
    ["a Recreate Deployment", "Deployment", recreate, [], true],
    ["a rolling Deployment", "Deployment", {}, [], false],
  ] as const) {
    it(`${isStopped ? "gives up" : "waits for"} the rollout of ${title}`, () => {
      const lost = [pod("lost", { ...old, name: "web-1" })];

      assert.equal(isStoppedByLostPods({ ...replicated(kind, 0), spec }, { lost, others }), isStopped);
    });
  }
});

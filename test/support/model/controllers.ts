// What kube-controller-manager does with workloads, at once. Each function names the upstream code that it follows.
import { createHash } from "node:crypto";
import { integer, text, valueAt } from "../../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { stableJson } from "../../../internal/validation/stable-json.ts";
import type { ServedCluster } from "../kube/served-cluster.ts";
import { imageOf, images, isReady, Pods, revisionOf } from "./pods.ts";

interface Sync {
  readonly workload: KubeObject;
  /** The hash of its pod template. */
  readonly revision: string;
  readonly pods: Pods;
}

const controllers: Readonly<Record<string, (sync: Sync) => object>> = {
  Deployment: syncDeployment,
  StatefulSet: syncStatefulSet,
  DaemonSet: syncDaemonSet,
};

/** Runs the workloads of a cluster after each request. */
export class Controllers {
  readonly pods: Pods;
  readonly objects: Map<string, KubeObject>;
  /** By UID. */
  readonly #seen = new Map<unknown, { spec: string; generation: number; status: object }>();

  constructor(cluster: ServedCluster) {
    this.objects = cluster.handOverWorkloads(() => {
      this.reconcile();
    });
    this.pods = new Pods(this.objects);
  }

  /** Sets which Nodes exist, and whether their kubelets report. */
  setNodes(nodes: ReadonlyMap<string, boolean>): void {
    for (const [path, { kind }] of this.objects) if (kind === "Node") this.objects.delete(path);
    for (const [name, reports] of nodes) {
      const effects = reports ? [] : ["NoSchedule", "NoExecute"];
      this.objects.set(`/api/v1/nodes/${name}`, {
        apiVersion: "v1",
        kind: "Node",
        metadata: { name, uid: name },
        spec: { taints: effects.map((effect) => ({ key: "node.kubernetes.io/unreachable", effect })) },
        status: { conditions: [{ type: "Ready", status: reports ? "True" : "Unknown" }] },
      });
    }
    this.reconcile();
  }

  reconcile(): void {
    this.pods.probe();
    for (const workload of [...this.objects.values()]) {
      const sync = controllers[workload.kind];
      if (sync === undefined) continue;
      const last = this.#seen.get(workload.metadata.uid) ?? { spec: "", generation: 0, status: {} };
      const spec = hashOf(workload["spec"]);
      const generation = last.generation + (spec === last.spec ? 0 : 1);
      const revision = hashOf(valueAt(workload, "spec.template"));
      Object.assign(workload.metadata, { generation });
      const status = sync({ workload: { ...workload, status: last.status }, revision, pods: this.pods });
      this.#seen.set(workload.metadata.uid, { spec, generation, status });
      Object.assign(workload, { status: { ...status, observedGeneration: generation } });
    }
  }
}

/** deployment/rolling.go for one replica: the old pod stays until the new one is ready. A crash uses up the deadline. */
function syncDeployment({ workload, revision, pods }: Sync): object {
  const isNew = (pod: KubeObject): boolean => revisionOf(pod) === revision;
  const updated = pods.of(workload).find(isNew) ?? pods.create(workload, revision, revision);
  for (const pod of pods.of(workload)) if (!isNew(pod) && isReady(updated)) pods.delete(pod);
  const all = pods.of(workload);
  const ready = all.filter(isReady).length;
  const isLate = imageOf(updated) === images.crashes;
  const reason = all.length === 1 ? "NewReplicaSetAvailable" : "ReplicaSetUpdated";
  return {
    replicas: all.length,
    updatedReplicas: 1,
    readyReplicas: ready,
    availableReplicas: ready,
    conditions: [
      { type: "Available", status: ready > 0 ? "True" : "False" },
      isLate
        ? { type: "Progressing", status: "False", reason: "ProgressDeadlineExceeded" }
        : { type: "Progressing", status: "True", reason },
    ],
  };
}

/**
 * statefulset/stateful_set_control.go with OrderedReady. It stops at the first unready pod, even if that pod has a
 * superseded revision (kubernetes/kubernetes#67250).
 */
function syncStatefulSet(sync: Sync): object {
  const { workload, revision, pods } = sync;
  const ordinals = Array.from({ length: integer(workload, "spec.replicas") ?? 1 }, (_, index) => `${index}`);
  const podAt = (ordinal: string): KubeObject =>
    pods.find(workload, ordinal) ?? pods.create(workload, ordinal, revision);
  const isAvailable = ordinals.every((ordinal) => isReady(podAt(ordinal)));
  const outdated = isAvailable && ordinals.map(podAt).findLast((pod) => revisionOf(pod) !== revision);
  if (outdated) {
    pods.delete(outdated);
    return syncStatefulSet(sync);
  }
  const all = pods.of(workload);
  const currentRevision = isAvailable ? revision : text(workload, "status.currentRevision") || revision;
  return {
    replicas: all.length,
    readyReplicas: all.filter(isReady).length,
    availableReplicas: all.filter(isReady).length,
    currentReplicas: all.filter((pod) => revisionOf(pod) === currentRevision).length,
    updatedReplicas: all.filter((pod) => revisionOf(pod) === revision).length,
    currentRevision,
    updateRevision: revision,
  };
}

/**
 * daemon/update.go with maxUnavailable 1, for pods that tolerate every taint. An old pod that is unready is deleted at
 * once. On a lost node it never finishes terminating, and so holds up the rollout.
 */
function syncDaemonSet(sync: Sync): object {
  const { workload, revision, pods } = sync;
  // The API server counts the templates in this annotation (registry/apps/daemonset/strategy.go).
  const { annotations, generation } = workload.metadata;
  Object.assign(workload.metadata, {
    annotations: { ...annotations, "deprecated.daemonset.template.generation": String(generation) },
  });
  const all = pods.nodes.map(
    (node) => pods.find(workload, node) ?? pods.create(workload, node, revision, node),
  );
  const ready = all.filter(isReady).length;
  const old = all.filter((pod) => revisionOf(pod) !== revision);
  const next = old.find(
    (pod) => pod.metadata.deletionTimestamp === undefined && (!isReady(pod) || ready === all.length),
  );
  if (next !== undefined) {
    pods.delete(next);
    return syncDaemonSet(sync);
  }
  return {
    desiredNumberScheduled: all.length,
    currentNumberScheduled: all.length,
    updatedNumberScheduled: all.length - old.length,
    numberReady: ready,
    numberAvailable: ready,
  };
}

function hashOf(value: unknown): string {
  return createHash("sha256").update(stableJson(value)).digest("hex").slice(0, 10);
}

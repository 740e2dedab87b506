import {
  at,
  nameOf,
  namespaceOf,
  numberAt,
  type Part,
  podPartsOf,
  textAt,
} from "../values/manifest-fields.ts";
import type { Rendered } from "../core/rendered.ts";

/** An object that runs pods, and how many it can run. */
export interface Workload {
  readonly rendered: Rendered;
  readonly kind: string;
  readonly name: string;
  /** Empty if the namespace is chosen when the manifests are applied. */
  readonly namespace: string;
  /** The pod spec. */
  readonly pod: Part;
  /** The pod labels. */
  readonly labels: Part;
  /** The field path of the pod spec, such as `spec.template.spec`. */
  readonly path: string;
  /** The minimum number of pods, taking the autoscaler into account. */
  readonly minPods: number;
  /** The maximum number of pods, taking the autoscaler into account. Per node for a DaemonSet. */
  readonly maxPods: number;
  /** The number of additional pods during a rolling update. */
  readonly surge: number;
  /** The HorizontalPodAutoscaler that targets the workload. */
  readonly autoscaler: Rendered | undefined;
}

/** Finds the objects that run pods. */
export function workloadsIn(rendered: readonly Rendered[]): readonly Workload[] {
  const autoscalers = rendered.filter(({ json }) => json["kind"] === "HorizontalPodAutoscaler");
  return rendered.flatMap((each) =>
    podPartsOf(each.json).map((pods) => {
      const kind = String(each.json["kind"]);
      const counts = podCounts[kind];
      const autoscaler = autoscalers.find((scaler) => isTarget(scaler, each));
      const most =
        numberAt(autoscaler?.json, "spec", "maxReplicas") ?? counts?.most(each.json) ?? pods.count ?? 1;
      return {
        rendered: each,
        kind,
        name: nameOf(each),
        namespace: namespaceOf(each),
        pod: pods.spec,
        labels: pods.labels,
        path: pods.path,
        minPods: autoscaler === undefined ? most : (numberAt(autoscaler.json, "spec", "minReplicas") ?? 1),
        maxPods: most,
        surge: counts?.surge?.(each.json, most) ?? 0,
        autoscaler,
      };
    }),
  );
}

/** Computes a kind's number of concurrent pods without an autoscaler, and its surge during an update. */
interface PodCounts {
  readonly most: (json: Part) => number;
  readonly surge?: (json: Part, replicas: number) => number;
}

const replicas = (json: Part): number => numberAt(json, "spec", "replicas") ?? 1;

const podCounts: Readonly<Record<string, PodCounts>> = {
  Deployment: { most: replicas, surge: surgeOf },
  StatefulSet: { most: replicas },
  ReplicaSet: { most: replicas },
  DaemonSet: { most: () => 1 },
  Job: { most: (json) => concurrentPods(at(json, "spec")) },
  CronJob: {
    // With concurrencyPolicy Allow, assume that one run can overlap the previous one.
    most: (json) =>
      concurrentPods(at(json, "spec", "jobTemplate", "spec")) *
      (["Forbid", "Replace"].includes(textAt(json, "spec", "concurrencyPolicy")) ? 1 : 2),
  },
  Pod: { most: () => 1 },
};

function surgeOf(json: Part, count: number): number {
  if (at(json, "spec", "strategy", "type") === "Recreate") return 0;
  const surge = textAt(json, "spec", "strategy", "rollingUpdate", "maxSurge") || "25%";
  const share = /^(\d+)%$/.exec(surge)?.[1];
  return share === undefined ? Number(surge) || 0 : Math.ceil((count * Number(share)) / 100);
}

function concurrentPods(job: unknown): number {
  const parallelism = numberAt(job, "parallelism") ?? 1;
  return Math.min(parallelism, numberAt(job, "completions") ?? parallelism);
}

function isTarget(scaler: Rendered, other: Rendered): boolean {
  const target = at(scaler.json, "spec", "scaleTargetRef");
  const isNamed = at(target, "kind") === other.json["kind"] && at(target, "name") === nameOf(other);
  return isNamed && namespaceOf(scaler) === namespaceOf(other);
}

import type { Draft } from "../../core/draft.ts";
import type { Identity } from "../../core/identity.ts";
import type { HorizontalPodAutoscaler, MetricSpec } from "../../kubernetes/types.ts";
import type { Autoscale, Metric } from "./scale.ts";

interface Target {
  readonly kind: string;
  readonly autoscale: Autoscale;
  /** Whether a mesh can add a proxy to the pods, also through their namespace. */
  readonly hasMesh: boolean;
}

/** Renders the HorizontalPodAutoscaler. The workload then omits `spec.replicas`. */
export function autoscalerOf(
  draft: Draft,
  { name, labels }: Identity,
  target: Target,
): HorizontalPodAutoscaler {
  const { min, max, behavior } = target.autoscale;
  const minReplicas = draft.withDefault(
    "autoscale.min",
    min,
    2,
    "the workload stays available if one pod or node fails",
  );
  return {
    apiVersion: "autoscaling/v2",
    kind: "HorizontalPodAutoscaler",
    metadata: { name, labels },
    spec: {
      scaleTargetRef: { apiVersion: "apps/v1", kind: target.kind, name },
      minReplicas,
      maxReplicas: max,
      metrics: metricsOf(draft, target),
      ...(behavior && { behavior }),
    },
  };
}

function metricsOf(
  draft: Draft,
  { autoscale: { cpu, memory, metrics }, hasMesh }: Target,
): readonly MetricSpec[] {
  const hasNoTarget = cpu === undefined && memory === undefined && metrics === undefined;
  const cpuTarget = hasNoTarget
    ? draft.withDefault(
        "autoscale.cpu",
        undefined,
        75,
        "leaves 25% headroom for load until a new pod is ready",
      )
    : cpu;
  return [
    ...(cpuTarget === undefined ? [] : [resource("cpu", cpuTarget, hasMesh)]),
    ...(memory === undefined ? [] : [resource("memory", memory, hasMesh)]),
    ...(metrics ?? []).map(custom),
  ];
}

/** An idle proxy would dilute the utilization of the whole pod, and one without requests would leave it undefined. */
function resource(name: "cpu" | "memory", averageUtilization: number, hasMesh: boolean): MetricSpec {
  const target = { type: "Utilization", averageUtilization };
  return hasMesh
    ? { type: "ContainerResource", containerResource: { name, container: "app", target } }
    : { type: "Resource", resource: { name, target } };
}

function custom({ pods, external, labels, average }: Metric): MetricSpec {
  const selector = labels && { selector: { matchLabels: labels } };
  const target = { type: "AverageValue", averageValue: String(average) };
  if (pods !== undefined) return { type: "Pods", pods: { metric: { name: pods, ...selector }, target } };
  return { type: "External", external: { metric: { name: external, ...selector }, target } };
}

import { selects } from "../../../internal/kube/model/label-selector.ts";
import { findAt } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import { at, listAt, nameOf, namespaceOf } from "../../values/manifest-fields.ts";
import type { Rendered } from "../../core/rendered.ts";
import { containersOf } from "../../../internal/kube/model/resources-of-pod.ts";
import type { Workload } from "../../capacity/workloads.ts";
import { withoutOperatorPods } from "../relations/operator-pods.ts";

/** Checks HorizontalPodAutoscalers, PodDisruptionBudgets and headless Services against their workloads. */
export function findInScale(
  rendered: readonly Rendered[],
  workloads: readonly Workload[],
): readonly Finding[] {
  const ofKind = (kind: string): readonly Rendered[] => rendered.filter(({ json }) => json["kind"] === kind);
  const services = ofKind("Service");
  return [
    ...ofKind("HorizontalPodAutoscaler").flatMap((scaler) => inAutoscaler(scaler, workloads)),
    ...withoutOperatorPods(inBudgets(ofKind("PodDisruptionBudget"), workloads), rendered),
    ...workloads.flatMap((workload) => inStatefulSet(workload, services)),
  ];
}

function inAutoscaler(scaler: Rendered, workloads: readonly Workload[]): readonly Finding[] {
  const [kind, name] = ["kind", "name"].map((key) => String(at(scaler.json, "spec", "scaleTargetRef", key)));
  const target = workloads.find(({ autoscaler }) => autoscaler === scaler);
  if (target === undefined) {
    const isOwn = ["Deployment", "StatefulSet", "ReplicaSet"].includes(kind ?? "");
    const alreadyScaled = workloads.find(
      (each) => each.kind === kind && each.name === name && each.autoscaler,
    );
    if (!isOwn) return [];
    return [
      alreadyScaled
        ? findAt(scaler.object, "replicas-contended", "spec.scaleTargetRef", {
            message: `HorizontalPodAutoscaler "${alreadyScaled.autoscaler ? nameOf(alreadyScaled.autoscaler) : ""}" already scales "${alreadyScaled.name}"`,
            fix: "Merge the two autoscalers into one",
          })
        : findAt(scaler.object, "target-missing", "spec.scaleTargetRef.name", {
            message: `the autoscaler's target, ${String(kind)} "${String(name)}", is not defined in namespace "${namespaceOf(scaler)}"`,
            fix: "Correct scaleTargetRef. If the target is created outside this app, suppress this finding with the construct's `allow` property",
          }),
    ];
  }
  return [
    ...inTarget(target, scaler),
    ...withoutRequests(target, scaler),
    ...withoutContainer(target, scaler),
  ];
}

function inTarget({ rendered, name }: Workload, scaler: Rendered): readonly Finding[] {
  if (at(rendered.json, "spec", "replicas") === undefined) return [];
  return [
    findAt(rendered.object, "replicas-contended", "spec.replicas", {
      message: `HorizontalPodAutoscaler "${nameOf(scaler)}" scales "${name}", but every apply would reset the count to spec.replicas`,
      fix: "Remove spec.replicas, and set minReplicas on the autoscaler instead",
    }),
  ];
}

function withoutRequests({ pod, rendered, path }: Workload, scaler: Rendered): readonly Finding[] {
  const counted = listAt(scaler.json, "spec", "metrics")
    .filter((metric) => at(metric, "resource", "target", "type") === "Utilization")
    .map((metric) => String(at(metric, "resource", "name")));
  const unrequested = counted.filter((resource) =>
    containersOf(pod).main.some(({ requests }) => !requests.has(resource)),
  );
  return unrequested.map((resource) =>
    findAt(rendered.object, "request-missing", `${path}.containers`, {
      message: `HorizontalPodAutoscaler "${nameOf(scaler)}" targets ${resource} utilization, but a container has no ${resource} request`,
      fix: `Set resources.requests.${resource} on every container`,
    }),
  );
}

function withoutContainer({ pod, name }: Workload, scaler: Rendered): readonly Finding[] {
  const { init, main } = containersOf(pod);
  return listAt(scaler.json, "spec", "metrics").flatMap((metric, index) => {
    const wanted = at(metric, "containerResource", "container");
    if (typeof wanted !== "string" || [...init, ...main].some((each) => each.name === wanted)) return [];
    return [
      findAt(scaler.object, "target-missing", `spec.metrics.${index}.containerResource.container`, {
        message: `the autoscaler measures container "${wanted}", which the pod template of "${name}" does not have`,
        fix: "Use the name of one of its containers. If that container is injected, suppress this finding with the construct's `allow` property",
      }),
    ];
  });
}

function inBudgets(budgets: readonly Rendered[], workloads: readonly Workload[]): readonly Finding[] {
  const owners = new Map<Workload, Rendered>();
  const byNamespace = Map.groupBy(workloads, ({ namespace }) => namespace);
  return budgets.flatMap((budget) => {
    const selected = (byNamespace.get(namespaceOf(budget)) ?? []).filter(selectorOf(budget));
    if (selected.length === 0) {
      if (!byNamespace.has(namespaceOf(budget))) return [];
      return [
        findAt(budget.object, "target-missing", "spec.selector", {
          message: "the PodDisruptionBudget's selector matches no pods in the app",
          fix: "Use the labels of the pod template. If the pods are created outside this app, suppress this finding with the construct's `allow` property",
        }),
      ];
    }
    return selected.flatMap((workload) => {
      const other = owners.get(workload);
      owners.set(workload, other ?? budget);
      return [
        ...findBlockedEviction(budget, workload),
        ...(other === undefined ? [] : [overlappingBudgets(budget, other, workload)]),
      ];
    });
  });
}

function overlappingBudgets(budget: Rendered, other: Rendered, { name }: Workload): Finding {
  return findAt(budget.object, "disruption-blocked", "spec.selector", {
    message: `the pods of "${name}" are also covered by PodDisruptionBudget "${nameOf(other)}", and Kubernetes cannot evict a pod that has two budgets`,
    fix: "Remove one of the budgets, or make their selectors disjoint",
  });
}

function findBlockedEviction(budget: Rendered, workload: Workload): readonly Finding[] {
  const { kind, name, minPods } = workload;
  if (kind === "DaemonSet" || kind === "Job" || kind === "CronJob") return [];
  const [minAvailable, maxUnavailable] = ["minAvailable", "maxUnavailable"].map((key) =>
    at(budget.json, "spec", key),
  );
  const stay =
    minAvailable === undefined
      ? minPods - roundedUp(maxUnavailable ?? 0, minPods)
      : roundedUp(minAvailable, minPods);
  if (minPods === 0 || stay < minPods) return [];
  return [
    findAt(
      budget.object,
      "disruption-blocked",
      minAvailable === undefined ? "spec.maxUnavailable" : "spec.minAvailable",
      {
        message: `the PodDisruptionBudget allows no evictions when "${name}" has its minimum of ${minPods} replicas, so its nodes cannot be drained`,
        fix: "Use maxUnavailable: 1, with at least two replicas",
      },
    ),
  ];
}

// The disruption controller rounds percentages up, for both minAvailable and maxUnavailable.
function roundedUp(value: unknown, of: number): number {
  const share = /^(\d+)%$/.exec(String(value))?.[1];
  return share === undefined ? Number(value) : Math.ceil((of * Number(share)) / 100);
}

function selectorOf(budget: Rendered): (workload: Workload) => boolean {
  return ({ labels, kind }) => kind !== "CronJob" && selects(at(budget.json, "spec", "selector"), labels);
}

function inStatefulSet(
  { kind, namespace, name, rendered }: Workload,
  services: readonly Rendered[],
): readonly Finding[] {
  const wanted = at(rendered.json, "spec", "serviceName");
  if (kind !== "StatefulSet" || typeof wanted !== "string" || wanted === "") return [];
  const service = services.find((each) => nameOf(each) === wanted && namespaceOf(each) === namespace);
  if (service === undefined) {
    return [
      findAt(rendered.object, "target-missing", "spec.serviceName", {
        message: `Service "${wanted}" is not defined in the app, so the pods of StatefulSet "${name}" will have no DNS names`,
        fix: "Add a headless Service with that name. If it is created outside this app, suppress this finding with the construct's `allow` property",
      }),
    ];
  }
  if (at(service.json, "spec", "clusterIP") === "None") return [];
  return [
    findAt(rendered.object, "service-not-headless", "spec.serviceName", {
      message: `Service "${wanted}" is not headless, so the pods of StatefulSet "${name}" will have no DNS names`,
      fix: 'Refer to a Service with clusterIP: "None"',
    }),
  ];
}

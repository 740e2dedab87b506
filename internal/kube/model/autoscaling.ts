// Which HorizontalPodAutoscaler controls a workload.
import { integer, text, valueAt, withValue } from "./fields.ts";
import { groupOf, kindOf } from "./object-id.ts";
import type { KubeObject } from "./object.ts";

export const replicasField = "spec.replicas";

export function isAutoscaler(object: KubeObject): boolean {
  return kindOf(object) === "autoscaling/HorizontalPodAutoscaler";
}

/** The autoscalers among some objects that have this target. */
export function autoscalersOf(target: KubeObject, objects: readonly KubeObject[]): readonly KubeObject[] {
  return objects.filter(
    (each) =>
      isAutoscaler(each) &&
      each.metadata.namespace === target.metadata.namespace &&
      text(each, "spec.scaleTargetRef.name") === target.metadata.name &&
      text(each, "spec.scaleTargetRef.kind") === target.kind &&
      groupOf(text(each, "spec.scaleTargetRef.apiVersion")) === groupOf(target.apiVersion),
  );
}

/**
 * Gives one of keelson's autoscaled workloads its minimum as the replicas to start with. It would otherwise be ready with
 * one pod, and might take over all traffic before its autoscaler has reacted.
 */
export function withInitialReplicas(object: KubeObject, objects: readonly KubeObject[]): KubeObject {
  if (!isKeelsons(object) || valueAt(object, replicasField) !== undefined) return object;
  const minimum = integer(autoscalersOf(object, objects)[0], "spec.minReplicas");
  return minimum === undefined ? object : (withValue(object, replicasField, minimum) as KubeObject);
}

/** An autoscaler leaves a workload without replicas alone, so the release that adds it must start the first pods. */
export function isStartedByAutoscaling(before: KubeObject | undefined, hadAutoscaler: boolean): boolean {
  return !hadAutoscaler && integer(before, replicasField) === 0;
}

/** Whether one of keelson's constructs has rendered an object. */
export function isKeelsons({ metadata }: KubeObject): boolean {
  return metadata.labels?.["app.kubernetes.io/managed-by"] === "keelson";
}

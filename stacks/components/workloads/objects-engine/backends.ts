import { text, valueAt } from "../../../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { selectedWorkloads } from "../../../../internal/kube/model/order-webhooks.ts";
import type { Plan } from "../../../rendering/plan.ts";

const skipAwait = "pulumi.com/skipAwait";

/**
 * The indexes of the workloads to wait for instead of a Service, on which Pulumi's provider spends at least ten
 * seconds. Empty if the Service itself must be awaited: it gets an external address, its pods belong to another app, it
 * has an await annotation, or another object explicitly depends on it.
 */
export function backendsOf({ objects, explicit }: Plan, index: number): readonly number[] {
  const service = objects[index];
  if (service === undefined || !waitsOnlyForPods(service)) return [];
  if (explicit.some((before) => before.includes(index))) return [];
  const backends = selectedWorkloads(service, objects);
  return backends.some(hasAwaitAnnotation) ? [] : backends.map((each) => objects.indexOf(each));
}

/** Adds the annotation that stops the provider from waiting for an object. */
export function withoutWaiting(annotations: object | undefined): object {
  return { ...annotations, [skipAwait]: "true" };
}

/**
 * Whether an object is a claim that the provider would wait for. If its StorageClass binds on first use, the provider
 * waits for the phase Pending, and so hangs on a claim that is already Bound. The pods that mount it are awaited anyway.
 */
export function isAwaitedClaim(object: KubeObject): boolean {
  return object.apiVersion === "v1" && object.kind === "PersistentVolumeClaim" && !hasAwaitAnnotation(object);
}

function waitsOnlyForPods(object: KubeObject): boolean {
  if (object.apiVersion !== "v1" || object.kind !== "Service" || hasAwaitAnnotation(object)) return false;
  return (
    ["", "ClusterIP", "NodePort"].includes(text(object, "spec.type")) &&
    text(object, "spec.clusterIP") !== "None" &&
    Object.keys(valueAt(object, "spec.selector") ?? {}).length > 0
  );
}

function hasAwaitAnnotation({ metadata: { annotations } }: KubeObject): boolean {
  return [skipAwait, "pulumi.com/waitFor"].some((key) => annotations?.[key] !== undefined);
}

// What an app's objects need under any controller that applies them again and again.
import { KeelsonError } from "../../internal/errors.ts";
import { integer, text, valueAt, without, withValue } from "../../internal/kube/model/fields.ts";
import { groupOf, idText, keyOf, kindOf } from "../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf, withAnnotations } from "../../internal/kube/model/object.ts";
import { isFoundation } from "../../internal/kube/model/order-rules.ts";
import { allowsDeletion, keptOf, pruneProtection } from "../../internal/kube/model/retention.ts";
import type { ExportedApp } from "./exported-app.ts";
import { withoutHooks } from "./hook-objects.ts";
import { type Step, stepsOf } from "./steps.ts";

/** An app on one cluster, ready to be written for either tool. */
export interface PreparedApp extends ExportedApp {
  readonly steps: readonly Step[];
  /** The workloads whose `spec.replicas` an autoscaler sets. */
  readonly scaled: readonly KubeObject[];
}

/**
 * Prepares all apps of one cluster.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if two apps have the same object, or ProblemsError
 */
export function prepareCluster(apps: readonly ExportedApp[]): readonly PreparedApp[] {
  rejectSharedObjects(apps);
  const isKept = keptOf(apps.flatMap(({ objects }) => objects));
  return apps.map((app) => {
    const action = `export workload "${app.workload}" for cluster "${app.cluster}"`;
    const minimums = minimumReplicas(app.objects);
    const objects = withoutHooks(app.objects, action).map((object) => {
      const stays = isKept(object) || (!app.allowRemoval && mayHoldData(object));
      const marked = withAnnotations(object, stays ? pruneProtection(object) : {});
      return withReplicas(withoutExpiry(marked), minimums.get(keyOf(object)));
    });
    const scaled = objects.filter((object) => minimums.has(keyOf(object)));
    const dependsOn = app.dependsOn.filter((name) => apps.some(({ workload }) => workload === name));
    return { ...app, objects, dependsOn, scaled, steps: stepsOf(objects, action) };
  });
}

/** Whether an object runs once, and has to be replaced when it changes. */
export function runsOnce(object: KubeObject): boolean {
  return kindOf(object) === "batch/Job" || kindOf(object) === "Pod";
}

/** Whether an object has values that must not be written in plain text. */
export function hasSecretData(object: KubeObject): boolean {
  return (
    kindOf(object) === "Secret" &&
    ["data", "stringData"].some((field) => Object.keys(object[field] ?? {}).length > 0)
  );
}

/** No guard looks into the cluster before a controller prunes. A Namespace may hold claims that an earlier release left. */
function mayHoldData(object: KubeObject): boolean {
  const isVolume = /^PersistentVolume(Claim)?$/u.test(kindOf(object));
  return (isVolume || isFoundation(object)) && !allowsDeletion(object);
}

/** The Job is the only record that it has run. A controller would create an expired one again. */
function withoutExpiry(object: KubeObject): KubeObject {
  return kindOf(object) === "batch/Job"
    ? (without(object, "spec.ttlSecondsAfterFinished") as KubeObject)
    : object;
}

/**
 * Kubernetes resets a workload to one pod when its manifest stops setting `replicas`. So the manifest sets the
 * autoscaler's minimum, and the controller is told to keep the live value.
 */
function withReplicas(object: KubeObject, minimum: number | undefined): KubeObject {
  if (minimum === undefined || valueAt(object, "spec.replicas") !== undefined) return object;
  return groupOf(object.apiVersion) === "apps"
    ? (withValue(object, "spec.replicas", minimum) as KubeObject)
    : object;
}

/** The minimum of each autoscaler, by the key of its target. An autoscaler ignores a workload that has no pods. */
function minimumReplicas(objects: readonly KubeObject[]): ReadonlyMap<string, number> {
  const scalers = objects.filter((object) => kindOf(object) === "autoscaling/HorizontalPodAutoscaler");
  return new Map(
    scalers.map((scaler) => {
      const target = (field: string): string => text(scaler, `spec.scaleTargetRef.${field}`);
      const key = idText({
        ...scaler.metadata,
        group: groupOf(target("apiVersion")),
        kind: target("kind"),
        name: target("name"),
      });
      return [key, Math.max(1, integer(scaler, "spec.minReplicas") ?? 1)];
    }),
  );
}

/** Each app would overwrite the object, and prune it from under the other. */
function rejectSharedObjects(apps: readonly ExportedApp[]): void {
  const owners = new Map<string, string>();
  for (const { workload, cluster, objects } of apps) {
    for (const object of objects) {
      const owner = owners.get(keyOf(object));
      owners.set(keyOf(object), workload);
      if (owner === undefined || owner === workload) continue;
      throw new KeelsonError(
        "KEELSON_INVALID_INPUT",
        `Cannot export cluster "${cluster}": the workloads "${owner}" and "${workload}" both have ${nameOf(object)}`,
        {
          fix: "Keep the object in one of them. To share a namespace, set namespace.create to false in the other",
        },
      );
    }
  }
}

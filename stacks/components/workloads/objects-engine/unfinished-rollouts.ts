import { valueAt } from "../../../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { statusOf } from "../../../../internal/kube/model/readiness.ts";
import { isServing } from "../../../../internal/kube/model/transition.ts";
import { isSameData } from "../../../../internal/validation/stable-json.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import { KubernetesObject } from "../../../rendering/kubernetes-object.ts";
import type { StoredObjects } from "./compare-objects.ts";

/**
 * The Deployments among these resources that got a new pod template, and that the provider has not waited for. When one
 * returns to an earlier template, the provider takes the condition of the last rollout for that of the new one.
 */
export async function unfinishedRollouts(
  resources: readonly unknown[],
  kept: StoredObjects["kept"],
): Promise<readonly KubeObject[]> {
  const serving = [...kept.values()].filter(({ live }) => live.kind === "Deployment" && isServing(live));
  const unfinished: KubeObject[] = [];
  for (const resource of serving.length === 0 ? [] : resources) {
    if (!(resource instanceof KubernetesObject)) continue;
    const [metadata, spec, status] = await Promise.all([
      promiseOf(resource.metadata),
      promiseOf(resource.spec),
      promiseOf(resource.status),
    ]);
    const before = serving.find(({ live }) => live.metadata.uid === valueAt(metadata, "uid"))?.live;
    if (before === undefined || metadata === undefined) continue;
    const after = { ...before, metadata, spec, status };
    const isNew = !isSameData(valueAt(before, "spec.template"), valueAt(after, "spec.template"));
    if (isNew && statusOf(after).status !== "Current") unfinished.push(after);
  }
  return unfinished;
}

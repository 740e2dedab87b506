import { ProblemsError } from "../../internal/errors.ts";
import { omit } from "../../internal/kube/model/fields.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject, Labels } from "../../internal/kube/model/object.ts";
import { operatorsOf } from "../../internal/kube/model/order-operators.ts";
import { rankOf } from "../../internal/kube/model/order-rules.ts";
import {
  dependencyProblems,
  dependsOnAnnotation,
  orderObjects,
  withImplied,
} from "../../internal/kube/model/order.ts";

/** Objects that Flux or Argo CD applies at once, in its own order of kinds. */
export interface Step {
  readonly objects: readonly KubeObject[];
  /** The objects of this and earlier steps that must be ready before the next step. */
  readonly awaited: readonly KubeObject[];
}

const workloadRank = rankOf({ apiVersion: "apps/v1", kind: "Deployment", metadata: { name: "" } });

/**
 * Joins the stages of the apply order into as few steps as possible, because each step costs a controller time. A new
 * step begins only where an object has to wait: both tools apply the kinds that workloads refer to first anyway.
 *
 * @throws ProblemsError if a dependency is missing or circular
 */
export function stepsOf(objects: readonly KubeObject[], action: string): readonly Step[] {
  const problems = dependencyProblems(objects);
  if (problems.length > 0) throw new ProblemsError(action, problems);
  const needs = withImplied(objects, operatorsOf(objects));
  const slow = objects.filter((object) => rankOf(object) >= workloadRank);
  const neededBy = (group: readonly KubeObject[]): readonly KubeObject[] => {
    const keys = new Set(group.flatMap((object) => needs(object)));
    return slow.filter((object) => keys.has(keyOf(object)));
  };
  const groups: KubeObject[][] = [];
  for (const stage of orderObjects(objects, needs)) {
    const current = groups.at(-1);
    if (current === undefined || neededBy(stage.objects).some((object) => current.includes(object)))
      groups.push([...stage.objects]);
    else current.push(...stage.objects);
  }
  return groups.map((group, index) => ({
    objects: group.map(withoutDependencies),
    awaited: neededBy(groups[index + 1] ?? []),
  }));
}

/** Neither tool reads the annotation. */
function withoutDependencies(object: KubeObject): KubeObject {
  const { annotations: given = {}, ...metadata } = object.metadata;
  const annotations = omit(given, dependsOnAnnotation) as Labels;
  return {
    ...object,
    metadata: { ...metadata, ...(Object.keys(annotations).length > 0 && { annotations }) },
  };
}

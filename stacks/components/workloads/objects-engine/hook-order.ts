/** The order of Helm hooks among the objects of the "objects" engine. Pure. */
import { helmReleaseOf, hooksOf, isHook, isReleaseHook } from "../../../../delivery/hooks.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { isFoundation } from "../../../../internal/kube/model/order-rules.ts";
import { dependenciesIn } from "./dependencies.ts";
import { acyclicGraph, type Plan } from "../../../rendering/plan.ts";

/** What a run does with a chart. */
export type Operation = "install" | "upgrade";

/**
 * Whether an object is a hook that is not always created. Install and upgrade hooks that do not come from a `HelmChart`
 * are ordinary objects, so that existing stacks do not change.
 */
export function isChartHook(object: KubeObject): boolean {
  return isHook(object) && (helmReleaseOf(object) !== "" || !isReleaseHook(object));
}

/**
 * The indexes of the objects that each object waits for. A chart's pre hooks come one at a time, then its other objects,
 * then its post hooks.
 *
 * @throws KeelsonError KEELSON_INVALID_CONSTRUCT if that contradicts the program's own dependencies
 */
export function orderWithHooks(
  plan: Plan,
  operations: ReadonlyMap<string, Operation>,
): readonly (readonly number[])[] {
  const { objects, explicit } = plan;
  const indexes = new Map(objects.map((object, index) => [object, index]));
  const isStaged = (object: KubeObject): boolean =>
    operations.has(helmReleaseOf(object)) && (isHook(object) || !isFoundation(object));
  const edges = explicit.map((before) => new Set(before));
  for (const [release, operation] of operations) {
    const own = objects.filter((object) => helmReleaseOf(object) === release && isStaged(object));
    const pre = hooksOf(own, `pre-${operation}`);
    const post = hooksOf(own, `post-${operation}`).filter((hook) => !pre.includes(hook));
    const main = own.filter((object) => !isHook(object));
    const earlier: number[] = [];
    for (const step of [...pre.map((hook) => [hook]), main, ...post.map((hook) => [hook])]) {
      const members = step.flatMap((object) => indexes.get(object) ?? []);
      for (const member of members) for (const other of earlier) edges[member]?.add(other);
      earlier.push(...members);
    }
  }
  const graph = acyclicGraph(objects, edges);
  const implied = dependenciesIn(plan);
  for (const [index, object] of objects.entries()) {
    // A hook must not wait for a staged object merely because its pod could use it: that object may be waiting for the hook.
    const isExcluded = isChartHook(object) ? isStaged : isChartHook;
    graph.imply(
      index,
      (implied[index] ?? []).filter((other) => objects[other] !== undefined && !isExcluded(objects[other])),
    );
  }
  return objects.map((_, index) => graph.before(index));
}

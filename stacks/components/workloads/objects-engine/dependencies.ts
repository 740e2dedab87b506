// Turns the model's order into the dependencies between the resources of the "objects" engine.
import { isHook } from "../../../../delivery/hooks.ts";
import { keyOf } from "../../../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { OrderGraph } from "../../../../internal/kube/model/order-graph.ts";
import { operatorsOf } from "../../../../internal/kube/model/order-operators.ts";
import { impliedDependencies, rankOf } from "../../../../internal/kube/model/order-rules.ts";
import {
  mayAwaitRegistration,
  mayInjectInto,
  serversOf,
} from "../../../../internal/kube/model/order-webhooks.ts";
import { isListedEarly, type Plan, planOf } from "../../../rendering/plan.ts";

/**
 * Makes custom resources depend on their operator and its webhooks, so that Pulumi creates them afterwards and deletes
 * them first. A resource that the program itself orders before or after a part of its operator is left as it is.
 */
export function afterOperators(plan: Plan): Plan {
  const operators = operatorsOf(plan.objects.filter((object) => !isHook(object)));
  if (operators.size === 0) return plan;
  const keys = plan.objects.map(keyOf);
  const graph = new OrderGraph(plan.explicit.entries());
  for (const [key, parts] of operators) {
    const resource = keys.indexOf(key);
    const others = parts.map((part) => keys.indexOf(part));
    const declared = graph.before(resource);
    if (!others.some((other) => graph.isAfter(other, resource) || declared.includes(other)))
      graph.imply(resource, others);
  }
  return planOf(
    plan.objects,
    keys.map((_, index) => graph.before(index)),
  );
}

/** For each object, the indexes of all objects that it comes after: the explicit ones, and those that its contents need. */
export function dependenciesIn({ objects, explicit }: Plan): readonly (readonly number[])[] {
  const implied = impliedDependencies(objects);
  // These follow the listing, so they cannot form a cycle.
  const required = implied.map((others, index) => [
    ...(explicit[index] ?? []),
    ...others.filter(
      (other) => other < index && objects[other] !== undefined && isListedEarly(objects[other]),
    ),
  ]);
  const graph = new OrderGraph(required.entries());
  const ranks = objects.map(rankOf);
  // What the program has put before an object against the order of kinds, such as a Deployment before a StorageClass.
  const delaysOf = (index: number): readonly number[] =>
    [...graph.allBefore([index])].filter((other) => (ranks[other] ?? 0) > (ranks[index] ?? 0));
  const delays = new Map([...new Set(implied.flat())].map((index) => [index, delaysOf(index)]));
  for (const [index, object] of objects.entries()) {
    // The pods that an injector is for start at once, so its configuration must not wait for anything.
    if (mayInjectInto(object, objects)) continue;
    const servers = serverIndexes(object, objects);
    const others = (implied[index] ?? []).filter((other) => required[index]?.includes(other) !== true);
    const awaited = others.length === 0 ? undefined : graph.allBefore([index]);
    // A delayed object may be waiting for pods that need this one, as for their claim, so it must add no such wait.
    const isSafe = (other: number): boolean =>
      servers.includes(other) || (delays.get(other) ?? []).every((delay) => awaited?.has(delay));
    graph.imply(index, others.filter(isSafe));
  }
  return objects.map((_, index) => graph.before(index));
}

/**
 * The dependencies of an object that must exist before it, but need not be ready. Pulumi's `dependsOn` waits for
 * readiness, so it would wait forever for a server that becomes ready only after its webhook configuration exists.
 */
export function unawaitedDependencies({ objects, explicit }: Plan, index: number): readonly number[] {
  const object = objects[index];
  if (object === undefined || !mayAwaitRegistration(object, objects)) return [];
  return serverIndexes(object, objects).filter((server) => explicit[index]?.includes(server) !== true);
}

function serverIndexes(object: KubeObject, objects: readonly KubeObject[]): readonly number[] {
  return serversOf(object, objects).map((server) => objects.indexOf(server));
}

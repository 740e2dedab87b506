import type { KubeObject } from "../../internal/kube/model/object.ts";
import { leavesOf } from "../diff.ts";
import type { Inventory } from "../inventory/apply-set.ts";
import type { Loss } from "./data-loss.ts";
import { autoscalersOf, replicasField } from "../../internal/kube/model/autoscaling.ts";
import { isVersionOf } from "../../internal/kube/model/job.ts";
import { text, valueAt } from "../../internal/kube/model/fields.ts";
import { hasController } from "../inventory/membership.ts";
import { isHook } from "../hooks.ts";
import { type DeclaredBeside, successorsIn } from "../inventory/siblings.ts";
import { anyPodTemplateIn } from "../../internal/kube/model/pod-template.ts";
import { groupOf, keyOf, kindOf } from "../../internal/kube/model/object-id.ts";
import { isKept } from "../../internal/kube/model/retention.ts";

/** Why a member with `mayMove` stays. */
export const staysForWholeRun = "stays until a run without --only, because it may have moved to another app";

/** A member of a set that is no longer in the release. */
export interface Leftover {
  readonly object: KubeObject;
  /** Whether it is only removed from the set, and stays in the cluster. */
  readonly stays: boolean;
  /** Whether it stays a member until another set has applied it, or the workload that uses it. @default false */
  readonly isHeld?: boolean;
  /** The Workload that declares it now. @default - none */
  readonly movesTo?: string;
  /** Whether it is held because a sibling whose objects are unknown may declare it. @default false */
  readonly mayMove?: boolean;
  /** The data that is deleted with it, or because of which it stays. @default - none */
  readonly losses?: readonly Loss[];
}

/**
 * Finds the members that are no longer in the release, and decides which stay in the cluster: those with a keep
 * annotation, those that a controller now owns, those that a sibling declares, and the Namespaces and CRDs that are still needed.
 */
export function leftoversOf(
  members: readonly KubeObject[],
  wanted: readonly KubeObject[],
  inventory?: Inventory,
  beside: DeclaredBeside = {},
): readonly Leftover[] {
  const successorOf = successorsIn(beside);
  const keys = new Set(wanted.map(keyOf));
  const dropped = members.filter((member) => !keys.has(keyOf(member)));
  const moving = dropped.filter((member) => successorOf(member) !== undefined);
  const remaining = [...wanted, ...moving];
  const needed = new Set([
    ...(inventory === undefined ? [] : [namespaceText(inventory.namespace)]),
    ...remaining.flatMap(({ metadata: { namespace } }) =>
      namespace === undefined ? [] : [namespaceText(namespace)],
    ),
    ...remaining.map(({ apiVersion, kind }) => kindText(groupOf(apiVersion), kind)),
  ]);
  return dropped.map((object) => {
    const movesTo = successorOf(object);
    if (movesTo !== undefined) return { object, stays: true, isHeld: true, movesTo };
    if (beside.isPartial === true && !isHook(object) && !wanted.some((each) => replaces(each, object)))
      return { object, stays: true, isHeld: true, mayMove: true };
    if (moving.some((each) => usesInPods(each, object))) return { object, stays: true, isHeld: true };
    return { object, stays: isKept(object) || hasController(object) || needed.has(providedBy(object)) };
  });
}

/** Whether an object of the release takes a dropped one's place, and is not in effect beside it. That is then no move. */
function replaces(wanted: KubeObject, dropped: KubeObject): boolean {
  const setsReplicas = valueAt(wanted, replicasField) !== undefined;
  return isVersionOf(dropped, wanted) || (setsReplicas && autoscalersOf(wanted, [dropped]).length > 0);
}

/** Whether the pods of a workload may need an object to start. Any value of the pod spec counts as a reference. */
function usesInPods(workload: KubeObject, object: KubeObject): boolean {
  return (
    ["ConfigMap", "Secret", "ServiceAccount"].includes(kindOf(object)) &&
    workload.metadata.namespace === object.metadata.namespace &&
    leavesOf(anyPodTemplateIn(workload)?.spec).some(({ value }) => value === object.metadata.name)
  );
}

/** The namespace or custom kind that an object provides to others; empty if it provides neither. */
function providedBy(object: KubeObject): string {
  const key = keyOf(object);
  if (key === namespaceText(object.metadata.name)) return key;
  return key.startsWith("apiextensions.k8s.io/CustomResourceDefinition ")
    ? kindText(text(object, "spec.group"), text(object, "spec.names.kind"))
    : "";
}

function namespaceText(name: string): string {
  return `Namespace ${name}`;
}

function kindText(group: string, kind: string): string {
  return `kind ${group}/${kind}`;
}

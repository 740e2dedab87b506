import type { KubeObject } from "../../internal/kube/model/object.ts";
import { defaultManager, type Inventory, isParentOwner } from "./apply-set.ts";

/**
 * Whether an object that carries a set's label is a member. Controllers copy labels to the objects that they create and
 * manage, so an object with a controller is a member only if the set itself applied it.
 */
export function isMember(object: KubeObject, appliers: ReadonlySet<string>): boolean {
  return !hasController(object) || isAppliedBy(object, appliers);
}

/** Whether an object has a controller owner reference. */
export function hasController({ metadata }: KubeObject): boolean {
  return (metadata.ownerReferences ?? []).some(({ controller }) => controller === true);
}

/** Whether one of these managers has applied an object. */
export function isAppliedBy({ metadata }: KubeObject, managers: ReadonlySet<string>): boolean {
  return (metadata.managedFields ?? []).some(
    ({ manager, operation }) => operation === "Apply" && managers.has(manager),
  );
}

/** The field managers of a set: those that wrote its parent, and its default one. */
export function appliersOf(inventory: Inventory, parent: KubeObject | undefined): ReadonlySet<string> {
  const owners = (parent?.metadata.managedFields ?? []).filter(isParentOwner);
  return new Set([defaultManager(inventory), ...owners.map(({ manager }) => manager)]);
}

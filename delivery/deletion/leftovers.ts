import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { Inventory } from "../inventory/apply-set.ts";
import type { Loss } from "./data-loss.ts";
import { text } from "../../internal/kube/model/fields.ts";
import { hasController } from "../inventory/membership.ts";
import { groupOf, keyOf } from "../../internal/kube/model/object-id.ts";
import { isKept } from "../../internal/kube/model/retention.ts";

/** A member of a set that is no longer in the release. */
export interface Leftover {
  readonly object: KubeObject;
  /** Whether it is only removed from the set, and stays in the cluster. */
  readonly stays: boolean;
  /** The Workload that declares it now. It stays a member until that has applied it. @default - none */
  readonly movesTo?: string;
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
  successors: ReadonlyMap<string, { readonly name: string }> = new Map(),
): readonly Leftover[] {
  const keys = new Set(wanted.map(keyOf));
  const remaining = [...wanted, ...members.filter((member) => successors.has(keyOf(member)))];
  const needed = new Set([
    ...(inventory === undefined ? [] : [namespaceText(inventory.namespace)]),
    ...remaining.flatMap(({ metadata: { namespace } }) =>
      namespace === undefined ? [] : [namespaceText(namespace)],
    ),
    ...remaining.map(({ apiVersion, kind }) => kindText(groupOf(apiVersion), kind)),
  ]);
  return members
    .filter((member) => !keys.has(keyOf(member)))
    .map((object) => {
      const successor = successors.get(keyOf(object));
      if (successor !== undefined) return { object, stays: true, movesTo: successor.name };
      return { object, stays: isKept(object) || hasController(object) || needed.has(providedBy(object)) };
    });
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

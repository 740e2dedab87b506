// Whether a set may take an object that is a member of another set.
import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { formerSetManagers } from "../field-ownership/former-sets.ts";
import { inventoryOfManager, partOfLabel, setId } from "../inventory/apply-set.ts";
import { type DeclaredBeside, isLeaving, type Sibling } from "../inventory/siblings.ts";

export interface SiblingFacts {
  /** From `declaredBy`. */
  readonly declared: ReadonlyMap<string, Sibling>;
  /** From `findHolders`. */
  readonly holders: ReadonlyMap<string, Sibling>;
}

/** The sibling that hands a live object over; undefined if none does. */
export function giverOf(live: KubeObject, { declared, holders }: SiblingFacts): Sibling | undefined {
  const holder = holders.get(live.metadata.labels?.[partOfLabel] ?? "");
  return declared.has(keyOf(live)) || (holder?.isLocked === true && !isLeaving(live)) ? undefined : holder;
}

/** Why the set with this ID does not hand an object over, and what to do about it. */
export function whyNotGiven(
  live: KubeObject,
  set: string,
  { declared, holders, rules }: SiblingFacts & { readonly rules: DeclaredBeside },
): { readonly message: string; readonly fix: string } {
  const key = keyOf(live);
  const [rival, holder] = [declared.get(key), holders.get(set)];
  if (rival !== undefined) {
    const fix = key.startsWith("Namespace ")
      ? "Set namespace.create to false on one of the two Workloads"
      : "Remove it from one of the two Workloads, or give it another name";
    return { message: `workload "${rival.name}" declares it too`, fix };
  }
  if (holder !== undefined) {
    const orWhole = rules.isPartial === true ? ", or run `keelson up` without --only" : "";
    return {
      message: `the running release of workload "${holder.name}" still has it`,
      fix: `Roll out "${holder.name}" first, which leaves the object running${orWhole}`,
    };
  }
  const inventory = formerSetManagers(live, "")
    .map(inventoryOfManager)
    .find((each) => each && setId(each) === set);
  const owner = inventory
    ? `inventory Secret "${inventory.namespace}/${inventory.name}"`
    : `ApplySet "${set}"`;
  return {
    message: `it belongs to another app (${owner})`,
    fix: `Give the object another name. To move it from another stack, annotate it with cli-utils.sigs.k8s.io/on-remove=keep, update that stack, and set adopt: "always" here for one run`,
  };
}

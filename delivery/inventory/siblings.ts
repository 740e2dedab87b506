// Objects move between the sets of one stack. The set that drops an object keeps it as a member until the other set has
// applied it, so the two can be updated in either order, and an interrupted run leaves no object without an owner.
import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { Session } from "../api/session.ts";
import { type Inventory, partOfLabel, setId } from "./apply-set.ts";
import { appliedDigest } from "./digest.ts";
import { readParentOf } from "./live-state.ts";
import { otherOwner, type StackOwner } from "./stack-owner.ts";

/** The digest annotation of a member that has left its set's release, and waits for another set to apply it. */
export const leaving = "leaving";

/** Another set of the same stack on the same cluster. */
export interface Sibling {
  /** The name of its Workload, for messages. */
  readonly name: string;
  readonly inventory: Inventory;
  /** The owner that its inventory must record. */
  readonly owner: StackOwner;
  /** The objects that it declares, such as `apps/Deployment shop/web`. */
  readonly objects: readonly string[];
  /** Whether a lock file may hold it at a release that has other objects. */
  readonly isLocked: boolean;
}

/** The sibling that declares each object. */
export function declaredBy(siblings: readonly Sibling[]): ReadonlyMap<string, Sibling> {
  return new Map(siblings.flatMap((sibling) => sibling.objects.map((key) => [key, sibling] as const)));
}

/** The siblings of which some of these objects are members, by the ID of their set. Leaves out those of other stacks. */
export async function findHolders(
  session: Session,
  objects: readonly KubeObject[],
  siblings: readonly Sibling[],
): Promise<ReadonlyMap<string, Sibling>> {
  const sets = new Set(objects.map(({ metadata }) => metadata.labels?.[partOfLabel]));
  const holders = new Map<string, Sibling>();
  for (const sibling of siblings.filter(({ inventory }) => sets.has(setId(inventory)))) {
    const parent = await readParentOf(session, sibling.inventory);
    if (otherOwner(parent, sibling.owner) === undefined) holders.set(setId(sibling.inventory), sibling);
  }
  return holders;
}

/** Whether a member waits for another set to apply it. */
export function isLeaving(member: KubeObject): boolean {
  return appliedDigest(member) === leaving;
}

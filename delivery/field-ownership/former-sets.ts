import type { KubeObject } from "../../internal/kube/model/object.ts";
import { inventoryOfManager } from "../inventory/apply-set.ts";
import { isAppliedBy } from "../inventory/membership.ts";

/**
 * The field managers of other sets on an object that `manager` has taken over, as after an app was renamed. An object is
 * in one set at a time, so they no longer manage anything.
 */
export function formerSetManagers({ metadata }: KubeObject, manager: string): readonly string[] {
  const managers = (metadata.managedFields ?? []).map((each) => each.manager);
  return managers.filter((other) => other !== manager && inventoryOfManager(other) !== undefined);
}

/**
 * The manager as which a set applies one of its objects. One that comes from another set is first applied as that set,
 * because only the manager of a field can remove it.
 */
export function applierOf(live: KubeObject, manager: string): string {
  const appliers = [manager, ...formerSetManagers(live, manager)];
  return appliers.find((each) => isAppliedBy(live, new Set([each]))) ?? manager;
}

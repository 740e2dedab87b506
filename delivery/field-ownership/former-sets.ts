import type { KubeObject } from "../../internal/kube/model/object.ts";

/** The form of `defaultManager`. */
const setManager = /^keelson\/[^/]+\/[^/]+$/u;

/**
 * The field managers of other sets on an object that `manager` has taken over, as after an app was renamed. An object is
 * in one set at a time, so they no longer manage anything.
 */
export function formerSetManagers({ metadata }: KubeObject, manager: string): readonly string[] {
  const managers = (metadata.managedFields ?? []).map((each) => each.manager);
  return managers.filter((other) => other !== manager && setManager.test(other));
}

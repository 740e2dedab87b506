import type { StoredChecks } from "./removals.ts";
import type { StoredApp } from "./stored-apps.ts";
import { storedObjects } from "./stored-objects.ts";
import { storedSet } from "./stored-set.ts";

/** The checks for the engine that has deployed a stored app. */
export function checksOf({ engine }: StoredApp): StoredChecks {
  return { objects: storedObjects, set: storedSet }[engine];
}

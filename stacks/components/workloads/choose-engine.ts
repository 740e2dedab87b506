import { migrationRequest } from "../../guard/migration.ts";
import type { EngineName } from "../../guard/stored-apps.ts";
import { readStackStateSync } from "../../pulumi-internals/stack-state-sync.ts";
import { usesRecommendedDefaults } from "../../sdk/project-settings.ts";
import type { Engine } from "./engine.ts";
import { objectsEngine } from "./objects-engine/objects-engine.ts";
import { setEngine } from "./set-engine/set-engine.ts";

/** The engine of a new Workload with this `engine` argument. */
export function engineNamed(name: EngineName = usesRecommendedDefaults() ? "set" : "objects"): Engine {
  return name === "set" ? setEngine : objectsEngine;
}

/**
 * The engine of Workloads that name none. With the recommended defaults it is "set", unless the state has one of these
 * Workloads with the "objects" engine: a change of the engine would delete its objects.
 */
export function defaultEngine(isSameWorkload: (name: string) => boolean): EngineName {
  if (!usesRecommendedDefaults()) return "objects";
  if (migrationRequest()?.workloads.some(isSameWorkload) === true) return "set";
  const state = readStackStateSync();
  const sets = new Set(
    state.flatMap(({ type, name }) => (type === "keelson:index:AppliedSet" ? [name] : [])),
  );
  const hasObjects = state.some(({ scope, type, name }) => {
    // Only the guard is left after a refresh that has found none of the objects.
    if (type === "keelson:index:DeletionGuard")
      return !sets.has(name) && isSameWorkload(name.slice(name.indexOf("/") + 1));
    // The resource of an object is named `<cluster>/<workload>/<Kind>/…`.
    const workload = name.slice(name.indexOf("/") + 1, name.lastIndexOf(`/${type.split(":").at(-1) ?? ""}/`));
    return (
      scope.endsWith("keelson:index:Workload$") && type.startsWith("kubernetes:") && isSameWorkload(workload)
    );
  });
  return hasObjects ? "objects" : "set";
}

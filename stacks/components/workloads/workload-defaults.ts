import type * as pulumi from "@pulumi/pulumi";
import { readStackStateSync } from "../../pulumi-internals/stack-state-sync.ts";
import { parseUrn } from "../../pulumi-internals/urn.ts";
import { usesRecommendedDefaults } from "../../sdk/project-settings.ts";
import type { SetOptions } from "./set-engine/register-set.ts";

/**
 * The engine of Workloads that name none. With the recommended defaults it is "set", unless the state has one of these
 * Workloads with the "objects" engine: a change of the engine would delete its objects.
 */
export function defaultEngine(isSameWorkload: (name: string) => boolean): "objects" | "set" {
  if (!usesRecommendedDefaults()) return "objects";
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

/** Whether a new Workload with this `engine` argument uses the "set" engine. */
export function prefersSetEngine(engine: "objects" | "set" | undefined): boolean {
  return engine === undefined ? usesRecommendedDefaults() : engine === "set";
}

/** Completes the options of the "set" engine with the Workload's `wait` and the project's defaults. */
export function withSetDefaults(options: SetOptions, wait: boolean | undefined): SetOptions {
  const given = { ...options, ...(wait !== undefined && { wait }) };
  if (!usesRecommendedDefaults()) return given;
  const { maxUnreachable = 0, drift = "correct" } = options;
  // With a lock file, the health gate of `keelson fleet up` waits, and rolls back.
  const defaults = { wait: wait ?? options.lock === undefined, maxUnreachable, drift };
  return { ...given, ...defaults };
}

/** The names that the `aliases` option gives a Workload, as far as they are plain values. */
export function formerNames({ aliases = [] }: pulumi.ResourceOptions = {}): readonly string[] {
  return aliases.flatMap((alias) => {
    const { name } = typeof alias === "string" ? parseUrn(alias) : (alias as pulumi.Alias);
    return typeof name === "string" ? [name] : [];
  });
}

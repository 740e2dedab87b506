import { type Change, changesBetween } from "./changes.ts";
import type { LiveState } from "./live-state.ts";
import type { AnyResource } from "./resource.ts";
import { type ResourceState, unfinishedKey, unreadKey } from "./state.ts";
import { isValueRecord, unwrapSecret, type Value } from "./values.ts";

/** The result of Pulumi's Diff call. */
export interface ResourceDiff {
  readonly properties: readonly PropertyDifference[];
  /** The top-level properties whose change replaces the resource. */
  readonly replaces: readonly string[];
}

export interface PropertyDifference {
  readonly path: string;
  readonly kind: Change["kind"];
  readonly replaces: boolean;
  /** True if inputs differ; false if the live state does. */
  readonly input: boolean;
}

/**
 * Compares the new inputs with the stored ones, and adds the drift that Read found, a failed read and the work of
 * interrupted runs. `found` is the result of a read that the state does not have yet.
 */
export function diffResource(
  resource: AnyResource,
  stored: ResourceState,
  inputs: Value,
  found?: LiveState,
): ResourceDiff {
  const { ignores, replaces } = resource.diff;
  const changes = changesBetween(stored.inputs, inputs).filter(
    ({ parts, kind, before }) => ignores?.(parts, kind, before, stored.inputs) !== true,
  );
  const wanted = changes.map((change) => ({
    path: change.path,
    kind: change.kind,
    replaces: replaces?.(change.parts, change.kind) === true,
    input: true,
  }));
  const heads = changes
    .filter(({ parts, kind }) => replaces?.(parts, kind) === true)
    .map(({ parts }) => String(parts[0]));
  // Work that only the state lists also needs an update, since nothing else would take it off the list.
  const work = new Set([
    ...pendingWork(stored.outputs),
    ...(found === "gone" ? ["pending"] : pendingWork(found)),
  ]);
  const live = [...work].map((path) => ({ path, kind: "update", replaces: false, input: false }) as const);
  return { properties: [...wanted, ...live], replaces: [...new Set(heads)] };
}

/** The names of the outputs that call for an update. */
function pendingWork(outputs: Value | undefined): string[] {
  if (!isValueRecord(outputs)) return [];
  const pending = unwrapSecret(outputs["pending"]);
  return [
    ...(Array.isArray(pending) && pending.length > 0 ? ["pending"] : []),
    ...(isValueRecord(unwrapSecret(outputs[unfinishedKey])) ? [unfinishedKey] : []),
    ...(outputs[unreadKey] === undefined ? [] : [unreadKey]),
  ];
}

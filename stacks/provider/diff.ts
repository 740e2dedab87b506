import { type Change, changesBetween } from "./changes.ts";
import type { AnyResource } from "./resource.ts";
import { type ResourceState, unfinishedKey } from "./state.ts";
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
 * Compares the new inputs with the stored ones, and adds the drift that Read found and the work of interrupted runs.
 */
export function diffResource(resource: AnyResource, stored: ResourceState, inputs: Value): ResourceDiff {
  const { ignores, replaces } = resource.diff;
  const changes = changesBetween(stored.inputs, inputs).filter(
    ({ parts, kind, before }) => ignores?.(parts, kind, before, stored.inputs) !== true,
  );
  const wanted = changes.map((change) => ({
    path: change.path,
    kind: change.kind,
    replaces: replaces?.(change.parts) === true,
    input: true,
  }));
  const heads = changes
    .filter(({ parts }) => replaces?.(parts) === true)
    .map(({ parts }) => String(parts[0]));
  return { properties: [...wanted, ...pendingDifferences(stored.outputs)], replaces: [...new Set(heads)] };
}

function pendingDifferences(outputs: Value): PropertyDifference[] {
  if (!isValueRecord(outputs)) return [];
  const pending = unwrapSecret(outputs["pending"]);
  const names = [
    ...(Array.isArray(pending) && pending.length > 0 ? ["pending"] : []),
    ...(isValueRecord(unwrapSecret(outputs[unfinishedKey])) ? [unfinishedKey] : []),
  ];
  return names.map((path) => ({ path, kind: "update", replaces: false, input: false }));
}

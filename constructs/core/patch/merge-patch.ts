import { isPlainObject, isSameJson, leavesOf } from "../../values/json.ts";
import type { WithLate } from "../../values/late.ts";

/**
 * A typed JSON Merge Patch (RFC 7396): objects are merged key by key, arrays and scalars are replaced, and `null`
 * removes a field.
 */
export type MergePatch<T> = T extends readonly unknown[]
  ? WithLate<T>
  : T extends object
    ? { readonly [K in keyof T]?: MergePatch<NonNullable<T[K]>> | null }
    : WithLate<T>;

/** A patch and the path in the object where it applies. */
export interface PlacedPatch {
  /** Keys and array indexes from the root of the object. */
  readonly at: readonly string[];
  readonly value: unknown;
}

/** Applies a merge patch at its path without modifying the input. */
export function applyPatch(target: unknown, { at, value }: PlacedPatch): unknown {
  const [key, ...rest] = at;
  if (key === undefined) return merge(target, value);
  const inner = { at: rest, value };
  if (Array.isArray(target)) {
    return target.map((item: unknown, index) => (String(index) === key ? applyPatch(item, inner) : item));
  }
  const record = isPlainObject(target) ? target : {};
  return { ...record, [key]: applyPatch(record[key], inner) };
}

/** Returns the dotted paths of patched values that the rendered object does not contain. */
export function findLost(rendered: unknown, { at, value }: PlacedPatch): readonly string[] {
  return leavesOf(value)
    .filter(([path, wanted]) => {
      const found = [...at, ...path].reduce(valueAt, rendered);
      return !isShown(found, wanted) && !(path.at(-1) === "volumes" && hasAll(found, wanted));
    })
    .map(([path]) => path.join("."));
}

function isShown(found: unknown, wanted: unknown): boolean {
  if (wanted === null) return found === undefined;
  // An empty object only requires that an object exists. It removes nothing.
  if (isPlainObject(wanted)) return isPlainObject(found);
  return isSameJson(found, wanted);
}

/** A patched `volumes` list may have extra items, because mounted volumes are kept. */
function hasAll(found: unknown, wanted: unknown): boolean {
  if (!Array.isArray(found) || !Array.isArray(wanted)) return false;
  return wanted.every((item) => found.some((other) => isSameJson(other, item)));
}

function merge(target: unknown, patch: unknown): unknown {
  if (!isPlainObject(patch)) return patch;
  const result = new Map(isPlainObject(target) ? Object.entries(target) : []);
  for (const [key, value] of Object.entries(patch)) {
    if (value === null) result.delete(key);
    else result.set(key, merge(result.get(key), value));
  }
  return Object.fromEntries(result);
}

function valueAt(value: unknown, key: string): unknown {
  if (Array.isArray(value)) return value[Number(key)];
  return isPlainObject(value) && Object.hasOwn(value, key) ? value[key] : undefined;
}

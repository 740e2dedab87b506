import { KeelsonError } from "../../../internal/errors.ts";
import type { ListType, Type } from "../catalogue/type.ts";
import { isPlainObject, isSameJson } from "../../values/json.ts";
import type { PatchResult } from "./json-patch.ts";
import type { Late, WithLate } from "../../values/late.ts";

/**
 * A typed strategic merge patch, as in `kubectl patch`. List items are matched by their merge key (containers by
 * `name`), `null` removes a field, and `$patch` deletes or replaces an item or object.
 */
export type StrategicMerge<T> = T extends readonly (infer Item)[]
  ? readonly StrategicMerge<Item>[]
  : T extends Late<unknown>
    ? T
    : T extends object
      ? { readonly [K in keyof T]?: StrategicMerge<NonNullable<T[K]>> | null } & Directive
      : WithLate<T>;

/** The `$patch` directive, which replaces or deletes an item or object instead of merging it. */
export interface Directive {
  readonly $patch?: "replace" | "delete" | "merge";
}

/**
 * Applies a strategic merge patch without modifying the input.
 *
 * @throws KeelsonError if a list item lacks its merge key, or a directive is unknown
 */
export function applyStrategic(value: unknown, patch: unknown, type: Type): PatchResult {
  const touched: string[][] = [];
  const result = new StrategicMerger(touched).merge(value, patch, { type, path: [] });
  return { result, touched };
}

interface Place {
  readonly type: Type | undefined;
  readonly path: readonly string[];
}

class StrategicMerger {
  readonly #touched: string[][];

  constructor(touched: string[][]) {
    this.#touched = touched;
  }

  merge(value: unknown, patch: unknown, place: Place): unknown {
    if (isPlainObject(patch)) return this.#mergeObject(value, patch, place);
    const list = withoutBounds(place.type);
    if (Array.isArray(patch) && list?.kind === "list" && list.mergeKey !== undefined) {
      return this.#mergeList(Array.isArray(value) ? (value as unknown[]) : [], patch, {
        ...place,
        type: list,
      });
    }
    this.#touched.push([...place.path]);
    return patch;
  }

  #mergeObject(value: unknown, patch: Readonly<Record<string, unknown>>, place: Place): unknown {
    const { $patch: directive = "merge", ...parts } = patch;
    if (directive === "replace" || !isPlainObject(value)) {
      this.#touched.push([...place.path]);
      return withoutDirectives(parts, place.path);
    }
    if (directive !== "merge")
      fail(place.path, `$patch: ${JSON.stringify(directive)} is not supported outside a list`);
    const result = new Map(Object.entries(value));
    for (const [key, part] of Object.entries(parts)) {
      const path = [...place.path, key];
      refuseDirective(key, path);
      if (part === null) {
        this.#touched.push(path);
        result.delete(key);
      } else result.set(key, this.merge(result.get(key), part, { type: fieldType(place.type, key), path }));
    }
    return Object.fromEntries(result);
  }

  #mergeList(
    list: readonly unknown[],
    patch: readonly unknown[],
    place: Place & { type: ListType },
  ): unknown {
    const { mergeKey = ".", item: itemType } = place.type;
    if (mergeKey === ".") {
      this.#touched.push([...place.path]);
      return [...list, ...patch.filter((item) => !list.some((other) => isSameJson(item, other)))];
    }
    if (patch.some((item) => isPlainObject(item) && item["$patch"] === "replace")) {
      this.#touched.push([...place.path]);
      return patch
        .filter((item) => !isPlainObject(item) || item["$patch"] !== "replace")
        .map((item) => withoutDirectives(item, place.path));
    }
    let result = [...list];
    for (const item of patch) {
      const key = isPlainObject(item) ? item[mergeKey] : undefined;
      if (!isPlainObject(item) || key === undefined)
        return fail(place.path, `a list item lacks its merge key "${mergeKey}"`);
      const index = result.findIndex((other) => isPlainObject(other) && isSameJson(other[mergeKey], key));
      if (item["$patch"] === "delete") {
        this.#touched.push([...place.path]);
        result = result.filter((_, at) => at !== index);
        continue;
      }
      const at = index === -1 ? result.length : index;
      const path = [...place.path, String(at)];
      result[at] = this.merge(result[at], item, { type: itemType, path });
    }
    return result;
  }
}

function fieldType(type: Type | undefined, key: string): Type | undefined {
  const known = withoutBounds(type);
  if (known?.kind === "map") return known.value;
  return known?.kind === "object" ? known.fields().get(key)?.type : undefined;
}

function withoutBounds(type: Type | undefined): Type | undefined {
  return type?.kind === "bounded" ? type.type : type;
}

// A newly added value has nothing to merge with, so its directives are dropped.
function withoutDirectives(value: unknown, path: readonly string[]): unknown {
  if (Array.isArray(value)) return value.map((item) => withoutDirectives(item, path));
  if (!isPlainObject(value)) return value;
  const parts = Object.entries(value).filter(([key, part]) => key !== "$patch" && part !== null);
  return Object.fromEntries(
    parts.map(([key, part]) => {
      refuseDirective(key, [...path, key]);
      return [key, withoutDirectives(part, [...path, key])];
    }),
  );
}

function refuseDirective(key: string, path: readonly string[]): void {
  if (key.startsWith("$")) fail(path, "unknown directive; only $patch is supported");
}

function fail(path: readonly string[], state: string): never {
  const place = path.join(".");
  throw new KeelsonError(
    "KEELSON_INVALID_CONSTRUCT",
    `Cannot apply a strategic merge patch at "${place}": ${state}`,
    { fix: "Correct the patch so that it applies to the rendered object" },
  );
}

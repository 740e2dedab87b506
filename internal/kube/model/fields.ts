import { isRecord } from "../../validation/is-record.ts";

/** A JSON object. */
export type Field = Readonly<Record<string, unknown>>;

/** The value at a dotted path such as `spec.replicas`; undefined if there is none. */
export function valueAt(object: unknown, path: string): unknown {
  return valueIn(object, path.split("."));
}

/** Like `valueAt`, for paths whose keys may contain dots. */
export function valueIn(object: unknown, names: readonly string[]): unknown {
  let value = object;
  for (const name of names) value = isRecord(value) ? value[name] : undefined;
  return value;
}

/** The string at a path; empty if there is none. */
export function text(object: unknown, path: string): string {
  const value = valueAt(object, path);
  return typeof value === "string" ? value : "";
}

/** The integer at a path; undefined if there is none. */
export function integer(object: unknown, path: string): number | undefined {
  const value = valueAt(object, path);
  return Number.isInteger(value) ? (value as number) : undefined;
}

/** The list at a path; empty if there is none. */
export function itemsAt(object: unknown, path: string): readonly unknown[] {
  const value = valueAt(object, path);
  return Array.isArray(value) ? value : [];
}

/** Whether the list at a path has one of these values. */
export function includesAny(object: unknown, path: string, values: readonly string[]): boolean {
  return values.some((value) => itemsAt(object, path).includes(value));
}

/** A copy without the value at a path, and without any parent objects that become empty. */
export function without(object: Field, path: string): Field {
  const [name = "", ...rest] = path.split(".");
  const value = object[name];
  const inner = rest.length > 0 && isRecord(value) ? without(value, rest.join(".")) : undefined;
  if (rest.length > 0 && inner === undefined) return object;
  const others = omit(object, name);
  return inner === undefined || Object.keys(inner).length === 0 ? others : { ...others, [name]: inner };
}

/** A copy without one top-level field. */
export function omit(object: Field, name: string): Field {
  return Object.fromEntries(Object.entries(object).filter(([key]) => key !== name));
}

/** A copy with a value set at a path. */
export function withValue(object: Field, path: string, value: unknown): Field {
  const [name = "", ...rest] = path.split(".");
  if (rest.length === 0) return { ...object, [name]: value };
  const inner = object[name];
  return { ...object, [name]: withValue(isRecord(inner) ? inner : {}, rest.join("."), value) };
}

/** An object's `status.conditions`: empty if it has none, undefined if they are malformed. */
export function conditionsOf(object: unknown): readonly Field[] | undefined {
  const conditions = valueAt(object, "status.conditions") ?? [];
  return Array.isArray(conditions) && conditions.every(isRecord) ? conditions : undefined;
}

/** Lists the fields of a chart's objects, so that two renders can be compared. */
import type { Manifest } from "../../core/manifest.ts";
import { isPlainObject, isSameJson } from "../../values/json.ts";

/** A scalar, or an empty list or map. */
export interface Field {
  /** The ID of its object, such as `Secret/db`. */
  readonly owner: string;
  readonly manifest: Manifest;
  readonly path: readonly (string | number)[];
  readonly value: unknown;
}

/** Fields by their ID, such as `Secret/db:data.password`. */
export type Fields = ReadonlyMap<string, Field>;

/** The fields of all objects. An ID in `whole` counts as one field, even if it holds a list or map. */
export function fieldsOf(
  objects: readonly { readonly manifest: Manifest }[],
  releaseNamespace: string,
  whole: ReadonlySet<string> = new Set(),
): Fields {
  const fields = new Map<string, Field>();
  const owners = new Set<string>();
  for (const { manifest } of objects) {
    let owner = ownerOf(manifest, releaseNamespace);
    // Two API groups may have the same kind.
    while (owners.has(owner)) owner = `${manifest.apiVersion}/${owner}`;
    owners.add(owner);
    for (const [id, field] of fieldsOfObject(manifest, owner, whole)) fields.set(id, field);
  }
  return fields;
}

/** The ID of an object, such as `Secret/db`. */
export function ownerOf({ kind, metadata }: Manifest, releaseNamespace: string): string {
  const { name = "", namespace } = metadata ?? {};
  return [kind, ...(namespace && namespace !== releaseNamespace ? [namespace] : []), name].join("/");
}

/** The IDs of the fields that two renders both have, with different values. */
export function changedFields(left: Fields, right: Fields): readonly string[] {
  return [...left].flatMap(([id, { value }]) =>
    right.has(id) && !isSameJson(value, right.get(id)?.value) ? [id] : [],
  );
}

/** The objects that only one of two renders has, and such fields of the other objects. */
export function unmatchedFields(left: Fields, right: Fields): readonly string[] {
  const onlyIn = (one: Fields, other: Fields): readonly string[] => {
    const owners = new Set([...other.values()].map(({ owner }) => owner));
    return [...one].flatMap(([id, { owner }]) => (other.has(id) ? [] : [owners.has(owner) ? id : owner]));
  };
  return [...new Set([...onlyIn(left, right), ...onlyIn(right, left)])];
}

/** The value that a field has in the live version of its object. */
export function liveValueOf(id: string, { owner, manifest, path }: Field, live: object): unknown {
  const find = (wanted: string): unknown =>
    leavesOf(live, `${owner}:`, [], new Set()).find(([each]) => each === wanted)?.[2];
  if (!isSecret(manifest) || path[0] !== "stringData") return find(id);
  // The API server moves stringData into data.
  const encoded = find(`${owner}:data.${String(path[1])}`);
  return typeof encoded === "string" ? Buffer.from(encoded, "base64").toString() : undefined;
}

/** A copy of a value with a replacement at a path. */
export function withValue(parent: unknown, [key, ...rest]: Field["path"], value: unknown): unknown {
  if (key === undefined) return value;
  if (Array.isArray(parent)) return parent.with(Number(key), withValue(parent[Number(key)], rest, value));
  const map = parent as Readonly<Record<string, unknown>>;
  return { ...map, [key]: withValue(map[key], rest, value) };
}

export function isSecret({ apiVersion, kind }: Manifest): boolean {
  return apiVersion === "v1" && kind === "Secret";
}

/** Lists IDs for a message. */
export function listIds(ids: readonly string[]): string {
  const shown = ids.slice(0, 10).map((id) => `"${id}"`);
  return [...shown, ...(ids.length > 10 ? [`and ${ids.length - 10} more`] : [])].join(", ");
}

/** The renders of a chart share the objects that are equal, and an analysis lists them many times. */
const listed = new WeakMap<Manifest, { readonly owner: string; readonly fields: Fields }>();

function fieldsOfObject(manifest: Manifest, owner: string, whole: ReadonlySet<string>): Fields {
  const known = listed.get(manifest);
  if (whole.size === 0 && known?.owner === owner) return known.fields;
  const leaves = leavesOf(manifest, `${owner}:`, [], whole);
  const fields = new Map(leaves.map(([id, path, value]) => [id, { owner, manifest, path, value }]));
  if (whole.size === 0) listed.set(manifest, { owner, fields });
  return fields;
}

type Leaf = readonly [id: string, path: Field["path"], value: unknown];

function leavesOf(value: unknown, id: string, path: Field["path"], whole: ReadonlySet<string>): Leaf[] {
  // The schemas of CRDs are most of a chart, and nothing in them is generated.
  const isSchema = path.at(-1) === "openAPIV3Schema";
  const children = isSchema || whole.has(id) ? [] : childrenOf(value, path.length === 0 ? "" : ".");
  if (children.length === 0) return [[id, path, value]];
  return children.flatMap(([step, key, inner]) => leavesOf(inner, id + step, [...path, key], whole));
}

/** An item is identified by its name if it has one, so that its ID stays the same when the list changes. */
function childrenOf(value: unknown, dot: string): readonly (readonly [string, string | number, unknown])[] {
  if (isPlainObject(value)) return Object.entries(value).map(([key, inner]) => [dot + key, key, inner]);
  if (!Array.isArray(value)) return [];
  const names = value.map((item: unknown) => (isPlainObject(item) ? item["name"] : undefined));
  const isNamed = names.every((name) => typeof name === "string") && new Set(names).size === names.length;
  return value.map((item: unknown, index) => [`[${isNamed ? String(names[index]) : index}]`, index, item]);
}

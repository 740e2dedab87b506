import { compareStrings, isSameData } from "../internal/validation/stable-json.ts";
import { holdsSecretsAnnotation } from "../internal/names/annotations.ts";
import type { KubeObject } from "../internal/kube/model/object.ts";
import { isRecord } from "../internal/validation/is-record.ts";
import { type Field, omit, without } from "../internal/kube/model/fields.ts";

/** One field that differs. Values of Secrets are masked. */
export interface FieldChange {
  /** The path of the field, such as `spec.template.spec.containers[name=web].image`. */
  readonly path: string;
  /** The old value. Undefined if the field is added. */
  readonly before?: unknown;
  /** The new value. Undefined if the field is removed. */
  readonly after?: unknown;
}

/** Stands for a value that is known only during the update. */
export const unknownValue = "[unknown]";
/** Stands for a secret value. */
export const masked = "[secret]";
const maskedBefore = "[secret, before]";
const maskedAfter = "[secret, after]";
const lastApplied = "kubectl.kubernetes.io/last-applied-configuration";

/** Fields that the API server maintains. They are not part of the desired state. */
const bookkeeping: readonly string[] = [
  "metadata.managedFields",
  "metadata.resourceVersion",
  "metadata.generation",
  "metadata.uid",
  "metadata.creationTimestamp",
  "metadata.selfLink",
  "status",
];

/** The keys that identify list items, most specific first. */
const itemKeys: readonly (readonly string[])[] = [
  ["name"],
  ["containerPort", "protocol"],
  ["port", "protocol"],
  ["port"],
  ["mountPath"],
  ["devicePath"],
  ["topologyKey", "whenUnsatisfiable"],
  ["ip"],
  ["type"],
  ["key"],
  ["uid"],
];

/**
 * Lists the fields in which two versions of an object differ, except those that the API server maintains. A missing
 * version counts as an empty object. Secret values are masked, so the result only shows that they differ.
 */
export function diffObjects(
  before: KubeObject | undefined,
  after: KubeObject | undefined,
  { ignore = [] }: { readonly ignore?: readonly (readonly string[])[] } = {},
): readonly FieldChange[] {
  const [left, right] = maskedPair(cleaned(before), cleaned(after));
  const ignored = new Set(ignore.map(pathText));
  const holdsSecrets = [before, after].some((each) => each?.metadata.annotations?.[holdsSecretsAnnotation]);
  return [...changes(left, right, [])]
    .filter(({ path }) => !ignored.has(path))
    .map((change) => (holdsSecrets ? maskedChange(change) : change))
    .toSorted((a, b) => compareStrings(a.path, b.path));
}

/** Formats changes for people to read, one on each line. */
export function formatChanges(changes: readonly FieldChange[]): string {
  return changes
    .map(({ path, before, after }) => {
      if (before === undefined) return `+ ${path}: ${JSON.stringify(after)}`;
      if (after === undefined) return `- ${path}: ${JSON.stringify(before)}`;
      return `~ ${path}: ${JSON.stringify(before)} -> ${JSON.stringify(after)}`;
    })
    .join("\n");
}

/** The values of a Secret, encoded and decoded, for masking. */
export function secretsIn(object: KubeObject): readonly string[] {
  if (!isSecret(object)) return [];
  const texts = (value: unknown): readonly string[] =>
    isRecord(value) ? Object.values(value).filter((each) => typeof each === "string") : [];
  const encoded = texts(object["data"]);
  return [
    ...encoded,
    ...encoded.map((each) => Buffer.from(each, "base64").toString()),
    ...texts(object["stringData"]),
  ];
}

/** Masks the values that `isHidden` picks. The other side of such a change may be an earlier secret, and is masked too. */
export function maskValues(change: FieldChange, isHidden: (value: unknown) => boolean): FieldChange {
  const { before, after } = change;
  if (!leavesOf([before, after]).some(({ value }) => isHidden(value))) return change;
  if (before !== undefined && after !== undefined) return maskedChange(change);
  const side = before === undefined ? "after" : "before";
  return { ...change, [side]: replaceValues(change[side], isHidden, masked) };
}

/** A copy of JSON data with `mark` in place of the values that `isPicked` picks. */
export function replaceValues<Data>(data: Data, isPicked: (value: unknown) => boolean, mark: string): Data {
  return JSON.parse(JSON.stringify(data, (_, value: unknown) => (isPicked(value) ? mark : value))) as Data;
}

/** Whether a top-level field of an object holds the values of a Secret. */
export function isSecretData(object: KubeObject | undefined, field: string): boolean {
  return object !== undefined && isSecret(object) && (field === "data" || field === "stringData");
}

/** The strings, numbers and other simple values in JSON data, each with its path. */
export function leavesOf(
  value: unknown,
  path: readonly string[] = [],
): readonly { readonly path: readonly string[]; readonly value: unknown }[] {
  if (typeof value !== "object" || value === null) return [{ path, value }];
  return Object.entries(value).flatMap(([key, inner]) => leavesOf(inner, [...path, key]));
}

function* changes(before: unknown, after: unknown, path: readonly string[]): Generator<FieldChange> {
  if (isSameData(before, after)) return;
  const parts = partsOf(before, after);
  if (parts === undefined) {
    yield {
      path: pathText(path),
      ...(before !== undefined && { before }),
      ...(after !== undefined && { after }),
    };
    return;
  }
  for (const name of new Set([...parts.before.keys(), ...parts.after.keys()])) {
    yield* changes(parts.before.get(name), parts.after.get(name), [...path, name]);
  }
}

/** Splits two values into fields or keyed list items. Returns undefined if they must be compared as a whole. */
function partsOf(before: unknown, after: unknown): Parts | undefined {
  if (Array.isArray(before) && Array.isArray(after)) return itemsOf(before, after);
  // An added or removed object is listed field by field, so that each value can be masked or ignored by its path.
  const [left, right] = [before ?? {}, after ?? {}];
  if (!isRecord(left) || !isRecord(right)) return undefined;
  const parts = { before: new Map(Object.entries(left)), after: new Map(Object.entries(right)) };
  return parts.before.size + parts.after.size === 0 ? undefined : parts;
}

interface Parts {
  readonly before: ReadonlyMap<string, unknown>;
  readonly after: ReadonlyMap<string, unknown>;
}

/** Indexes two lists of objects by their items' keys, or else by position. Returns undefined if items cannot be matched. */
function itemsOf(before: readonly unknown[], after: readonly unknown[]): Parts | undefined {
  for (const names of itemKeys) {
    const [left, right] = [byKeys(before, names), byKeys(after, names)];
    if (left === undefined || right === undefined) continue;
    // The order matters, as that of init containers does, and only the whole list shows it.
    const common = (own: typeof left, other: typeof left): string[] =>
      [...own.keys()].filter((key) => other.has(key));
    return isSameData(common(left, right), common(right, left)) ? { before: left, after: right } : undefined;
  }
  if (before.length !== after.length || ![...before, ...after].every(isRecord)) return undefined;
  const byPosition = (items: readonly unknown[]): Parts["before"] =>
    new Map(items.map((item, index) => [`[${index}]`, item]));
  return { before: byPosition(before), after: byPosition(after) };
}

function byKeys(
  items: readonly unknown[],
  names: readonly string[],
): ReadonlyMap<string, unknown> | undefined {
  const map = new Map<string, unknown>();
  for (const item of items) {
    if (!isRecord(item) || !(String(names[0]) in item)) return undefined;
    map.set(
      `[${names
        .filter((name) => name in item)
        .map((name) => `${name}=${String(item[name])}`)
        .join(",")}]`,
      item,
    );
  }
  return map.size === items.length ? map : undefined;
}

function pathText(path: readonly string[]): string {
  return path
    .map((name, index) => {
      if (name.startsWith("[")) return name;
      if (/[.[\]/]/u.test(name)) return `["${name}"]`;
      return index === 0 ? name : `.${name}`;
    })
    .join("");
}

function cleaned(object: KubeObject | undefined): Field {
  return bookkeeping.reduce<Field>((rest, path) => without(rest, path), object ?? {});
}

function isSecret({ apiVersion, kind }: Field): boolean {
  return apiVersion === "v1" && kind === "Secret";
}

function maskedPair(before: Field, after: Field): readonly [Field, Field] {
  if (!isSecret(before) && !isSecret(after)) return [before, after];
  const fields = ["data", "stringData"].map((name) => {
    const [left, right] = [before[name], after[name]];
    return { name, left: maskedData(left, right, maskedBefore), right: maskedData(right, left, maskedAfter) };
  });
  const pick = (object: Field, side: "left" | "right"): Field => ({
    ...withoutLastApplied(object),
    ...Object.fromEntries(fields.filter(({ name }) => name in object).map((each) => [each.name, each[side]])),
  });
  return [pick(before, "left"), pick(after, "right")];
}

function maskedChange({ path, before, after }: FieldChange): FieldChange {
  return {
    path,
    ...(before !== undefined && { before: maskedBefore }),
    ...(after !== undefined && { after: maskedAfter }),
  };
}

function maskedData(data: unknown, other: unknown, changed: string): unknown {
  if (!isRecord(data)) return data === undefined || data === null ? data : masked;
  const others = isRecord(other) ? other : {};
  return Object.fromEntries(
    Object.entries(data).map(([key, value]) => [
      key,
      value === unknownValue ? value : key in others && others[key] !== value ? changed : masked,
    ]),
  );
}

/** kubectl keeps a copy of what it applied, values included. */
function withoutLastApplied(object: Field): Field {
  const { metadata } = object;
  if (!isRecord(metadata) || !isRecord(metadata["annotations"])) return object;
  const annotations = omit(metadata["annotations"], lastApplied);
  return { ...object, metadata: { ...metadata, annotations } };
}

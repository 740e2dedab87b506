/** A property's value: JSON, plus Pulumi's secrets and unknowns. */
export type Value = null | boolean | number | string | readonly Value[] | ValueRecord | Secret | Unknown;

export interface ValueRecord {
  readonly [key: string]: Value;
}

/** JSON as it travels between the engine and the provider. */
export type Wire = null | boolean | number | string | readonly Wire[] | { readonly [key: string]: Wire };

/** A value that is encrypted in state and hidden in every display. */
export class Secret {
  readonly value: Value;

  constructor(value: Value) {
    this.value = value;
  }
}

/** A value that a preview cannot know. */
export class Unknown {
  readonly #brand = "unknown";

  /** For messages. */
  toString(): string {
    return this.#brand;
  }
}

/** The one unknown value. */
export const unknown = new Unknown();

const signatureKey = "4dabf18193072939515e22adb298388d";
const secretSignature = "1b47061264138c4ac30d75fd1eb44270";
const outputSignature = "d0e6a833031e9bbcd3f4e8bde6ca49a4";
const unknownString = "04da6b54-80e4-46f7-96ec-b56ff0331ba9";
const unknownSentinels = new Set([
  unknownString,
  "1c4a061d-8072-4f0a-a4cb-0ff528b18fe7",
  "3eeb2bf0-c639-47a8-9e75-3b44932eb421",
  "6a19a0b0-7e62-4c92-b797-7f8e31da9cc2",
  "030794c1-ac77-496b-92df-f27374a8bd58",
  "e48ece36-62e2-4504-bad9-02848725956a",
  "dd056dcd-154b-4c76-9bd3-c8f88648b5ff",
]);

/** Decodes a value. The dependencies of an output value are dropped, because resources do not use them. */
export function fromWire(wire: Wire): Value {
  if (typeof wire === "string") return unknownSentinels.has(wire) ? unknown : wire;
  if (wire === null || typeof wire !== "object") return wire;
  if (isList(wire)) return wire.map(fromWire);
  if (wire[signatureKey] === secretSignature) return new Secret(fromWire(wire["value"] ?? null));
  if (wire[signatureKey] === outputSignature) {
    const value = wire["value"] === undefined ? unknown : fromWire(wire["value"]);
    return wire["secret"] === true ? new Secret(value) : value;
  }
  return mapRecord(wire, fromWire);
}

/** Encodes a value. */
export function toWire(value: Value): Wire {
  if (value instanceof Unknown) return unknownString;
  if (value instanceof Secret) return { [signatureKey]: secretSignature, value: toWire(value.value) };
  if (value === null || typeof value !== "object") return value;
  if (isList(value)) return value.map(toWire);
  return mapRecord(value, toWire);
}

/** The value without its secret marks. An unknown property is left out, an unknown list item becomes undefined. */
export function reveal(value: Value): unknown {
  if (value instanceof Unknown) return undefined;
  if (value instanceof Secret) return reveal(value.value);
  if (value === null || typeof value !== "object") return value;
  if (isList(value)) return value.map(reveal);
  const known = Object.entries(value).filter(([, item]) => !(unwrapSecret(item) instanceof Unknown));
  return Object.fromEntries(known.map(([key, item]) => [key, reveal(item)]));
}

/** Turns plain data into a value: undefined properties are left out. */
export function toValue(plain: unknown): Value {
  if (plain instanceof Secret || plain instanceof Unknown) return plain;
  if (plain === undefined || plain === null) return null;
  if (typeof plain === "string" || typeof plain === "boolean" || typeof plain === "number") return plain;
  if (Array.isArray(plain)) return plain.map(toValue);
  if (typeof plain !== "object")
    throw new TypeError(`Cannot store a ${typeof plain} in Pulumi's state: it is not a JSON value`);
  const given = Object.entries(plain).filter(([, item]) => item !== undefined);
  return Object.fromEntries(given.map(([key, item]) => [key, toValue(item)]));
}

/** Removes the secret marks around a value, but not those inside it. */
export function unwrapSecret(value: Value | undefined): Exclude<Value, Secret> | undefined {
  let inner = value;
  while (inner instanceof Secret) inner = inner.value;
  return inner;
}

/** Whether anything in the value is unknown. */
export function hasUnknown(value: Value | undefined): boolean {
  const inner = unwrapSecret(value);
  if (inner instanceof Unknown) return true;
  if (inner === undefined || inner === null || typeof inner !== "object") return false;
  return Object.values(inner).some((item: Value) => hasUnknown(item));
}

/** All strings that are marked as secret, and must be masked in logs. */
export function secretTexts(value: Value): string[] {
  return texts(value).flatMap(([text, isSecret]) => (isSecret ? [text] : []));
}

/** All strings that are not marked as secret. */
export function plainTexts(value: Value): string[] {
  return texts(value).flatMap(([text, isSecret]) => (isSecret ? [] : [text]));
}

/** True for a certificate or a public key, which anybody may see. */
export function isPublicPem(text: string): boolean {
  return /-----BEGIN (CERTIFICATE|PUBLIC KEY)-----/.test(text) && !text.includes("PRIVATE KEY");
}

/** True for an object that is not a list, a secret or an unknown. */
export function isValueRecord(value: Value | undefined): value is ValueRecord {
  return (
    typeof value === "object" &&
    value !== null &&
    !isList(value) &&
    !(value instanceof Secret) &&
    !(value instanceof Unknown)
  );
}

/** True for a list; unlike Array.isArray it narrows a readonly one. */
export function isList<T>(value: readonly T[] | object): value is readonly T[] {
  return Array.isArray(value);
}

function texts(value: Value, isSecret = false): [string, boolean][] {
  if (value instanceof Secret) return texts(value.value, true);
  if (typeof value === "string") return value === "" ? [] : [[value, isSecret]];
  if (value === null || typeof value !== "object" || value instanceof Unknown) return [];
  // An app's Secrets hold words such as "postgres", which would vanish from all output. `delivery/` masks them itself.
  return Object.entries(value).flatMap(([key, item]: [string, Value]) =>
    key === "secretValues" && Array.isArray(unwrapSecret(item)) ? [] : texts(item, isSecret),
  );
}

function mapRecord<From, To>(
  record: Readonly<Record<string, From>>,
  convert: (item: From) => To,
): Record<string, To> {
  return Object.fromEntries(Object.entries(record).map(([key, item]) => [key, convert(item)]));
}

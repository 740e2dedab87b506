import { isUtf8 } from "node:buffer";
import querystring from "node:querystring";
import { looksSecret } from "../../internal/validation/secret-patterns.ts";
import { tryParseJson } from "../../internal/validation/try-parse-json.ts";

/** A stack's configuration, as `pulumi config --json --show-secrets` prints it. */
export type StackConfig = Readonly<Record<string, { readonly value?: string; readonly secret: boolean }>>;

/** A secret value, or a part of one. */
export interface ConfigSecret {
  /** The configuration key. A part's path is left out, because it belongs to the secret. */
  readonly key: string;
  readonly value: string;
  readonly isPart: boolean;
  /** True for a part that credentials often carry without it being secret, such as a project's ID. */
  readonly mayBePublic: boolean;
}

type Part = Pick<ConfigSecret, "value" | "mayBePublic">;

/**
 * Each secret value, and the parts of a structured one that the configuration does not also have in plain text.
 *
 * @param listing what `pulumi config` prints. Only that tells a plain `db.host` from a secret `db.password`, because the
 * JSON marks all of `db` as secret. Without it, every part counts as secret
 */
export function configSecrets(config: StackConfig, listing = ""): readonly ConfigSecret[] {
  const listed = listing.split("\n").map((row) => row.replace(/^\S+/u, ""));
  const values = Object.values(config).flatMap(({ value = "", secret }) => (secret ? [] : [value]));
  const plain = new Set([...values, ...[...values, ...listed].flatMap(partsOf).map(({ value }) => value)]);
  // Where the listing shows a secret's structure, the user has marked each hidden field as secret.
  const marked = listing.match(/^\S+(?= +[[{].*"\[secret\]")/gmu) ?? [];
  return Object.entries(config).flatMap(([key, { value = "", secret }]) => {
    if (!secret) return [];
    const isMarked = marked.some((name) => `:${key}`.endsWith(`:${name}`));
    const parts = partsOf(value).filter((part) => !plain.has(part.value));
    return [
      { key, value, isPart: false, mayBePublic: false },
      ...parts.map((part) => ({
        key,
        value: part.value,
        isPart: true,
        mayBePublic: part.mayBePublic && !isMarked,
      })),
    ];
  });
}

/** The strings and numbers in a JSON value. */
export function scalarsIn(value: unknown): readonly string[] {
  if (typeof value === "string" || typeof value === "number") return [String(value)];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(scalarsIn) : [];
}

/** Whether a field's name says that it identifies something, like `project_id` or `dbHost`, and its value is no known kind of token. */
export function isIdentifier(name: string, value: string): boolean {
  const words = name.replaceAll(/(?<=[a-z])(?=[A-Z])/gu, "_");
  const names =
    /(^|[_.-])((project|client|tenant|account)_id|project|type|domain|email|host|user|(db|host|user)?name|namespace|database|bucket|region|(auth|token)_uri|cert_url)$/iu;
  return names.test(words) && !looksSecret(name, value);
}

/** What a program can take out of a secret: JSON fields, the values of `NAME=value` lines, a URL's password, or Base64's content. */
function partsOf(text: string): readonly Part[] {
  const json = jsonIn(text);
  if (json !== undefined) return fieldsOf("", json);
  const decoded = Buffer.from(text, "base64");
  if (text !== "" && decoded.toString("base64") === text && isUtf8(decoded))
    return fieldsOf("", decoded.toString());
  const passwords = [...text.matchAll(/:\/\/[^\s/:@]*:([^\s/@]+)@/gu)];
  const lines = [...text.matchAll(/^(?:export )?(\w+) ?= ?(["']?)(.+)\2$/gmu)];
  return [
    ...passwords.map(([, password = ""]) => ({ value: querystring.unescape(password), mayBePublic: false })),
    ...lines.map(([, name = "", , value = ""]) => ({ value, mayBePublic: !looksSecret(name, value) })),
  ];
}

function fieldsOf(name: string, json: unknown): readonly Part[] {
  if (typeof json === "object" && json !== null)
    return Object.entries(json).flatMap((field) => fieldsOf(...field));
  return scalarsIn(json).flatMap((value) => [
    { value, mayBePublic: isIdentifier(name, value) },
    ...partsOf(value),
  ]);
}

function jsonIn(text: string): unknown {
  // A password may start with a bracket too.
  return /^\s*[[{]/u.test(text) ? tryParseJson(text) : undefined;
}

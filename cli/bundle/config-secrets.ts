/** A stack's configuration, as `pulumi config --json --show-secrets` prints it. */
export type StackConfig = Readonly<Record<string, { readonly value?: string; readonly secret: boolean }>>;

/** A secret value, or a part of one. */
export interface ConfigSecret {
  /** The configuration key. A part's path is left out, because it belongs to the secret. */
  readonly key: string;
  readonly value: string;
  readonly isPart: boolean;
}

/**
 * Each secret value, and the parts of a structured one that the configuration does not also have in plain text.
 *
 * @param listing what `pulumi config` prints. Only that tells a plain `db.host` from a secret `db.password`, because the
 * JSON marks all of `db` as secret. Without it, every part counts as secret
 */
export function configSecrets(config: StackConfig, listing = ""): readonly ConfigSecret[] {
  const listed = listing.split("\n").map((row) => row.replace(/^\S+/u, ""));
  const values = Object.values(config).flatMap(({ value = "", secret }) => (secret ? [] : [value]));
  const plain = new Set([...values, ...[...values, ...listed].flatMap(partsOf)]);
  return Object.entries(config).flatMap(([key, { value = "", secret }]) => {
    if (!secret) return [];
    const parts = partsOf(value).filter((part) => !plain.has(part));
    return [{ key, value, isPart: false }, ...parts.map((part) => ({ key, value: part, isPart: true }))];
  });
}

/** The strings and numbers in a JSON value. */
export function leavesOf(value: unknown): readonly string[] {
  if (typeof value === "string" || typeof value === "number") return [String(value)];
  return typeof value === "object" && value !== null ? Object.values(value).flatMap(leavesOf) : [];
}

function partsOf(text: string): readonly string[] {
  if (!/^\s*[[{]/u.test(text)) return [];
  try {
    return leavesOf(JSON.parse(text)).flatMap((leaf) => [leaf, ...partsOf(leaf)]);
  } catch {
    // A password may start with a bracket too.
    return [];
  }
}

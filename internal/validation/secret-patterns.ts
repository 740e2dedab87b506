import { sizeLimits } from "./input-limits.ts";

/** True if the name or the format of a value identifies it as a secret. */
export function isSecret(name: string, value: string): boolean {
  if (isOversized(value)) return false;
  if (/-----BEGIN [A-Z ]*PRIVATE KEY-----/.test(value)) return true;
  if (/^[a-z][a-z0-9+.-]*:\/\/[^\s/:@]+:(?!\$\([\w.-]+\)@)[^\s/@]+@/i.test(value)) return true;
  const isReference = /^\$\([\w.-]+\)$/.test(value);
  return (
    value !== "" && !isReference && /(^|_|-)(PASSWORD|PASSWD|SECRET|TOKEN|API_?KEY|PRIVATE_?KEY)$/i.test(name)
  );
}

/** Returns the indexes of command-line arguments that look like secrets, such as `--password=…`. */
export function secretArgumentIndexes(words: readonly string[]): readonly number[] {
  return words.flatMap((word, index) => {
    const [, name = "", value] = /^-*([A-Za-z][\w.-]*)=(.*)$/s.exec(word) ?? [];
    const flag = /^--?([A-Za-z][\w.-]*)$/.exec(words[index - 1] ?? "")?.[1] ?? "";
    const isOfFlag = value === undefined && !word.startsWith("-");
    const [named, text] = isOfFlag ? [flag, word] : [name, value ?? ""];
    // Flags such as --tls-secret usually hold the name of a Secret, not its value.
    const isReference = /^(.*-)?(secret|credentials?)$/i.test(named) && !/client-secret$/i.test(named);
    return !isReference && looksSecret(named, text) ? [index] : [];
  });
}

export const secretArgumentText = {
  message: "a command-line argument looks like a plaintext secret",
  fix: "Load it from a Secret into an environment variable such as PASSWORD, and write $(PASSWORD) in the argument",
} as const;

/** Matches names that hold a secret, but not names such as PASSWORD_FILE that only refer to one. */
const secretNamePattern =
  /(^|[_.-])(PASS|PWD|PASSPHRASE|PASSWORD|PASSWD|REQUIREPASS|SECRET|TOKEN|CREDENTIALS?|API_?KEY|(SECRET|PRIVATE|ACCOUNT|ENCRYPTION|SIGNING|MASTER)([_-]?ACCESS)?[_-]?KEY|SECRET_KEY_BASE)$/i;

/**
 * Token formats with a recognizable prefix. A pattern must not be able to restart inside its own match, which would
 * take quadratic time.
 */
const tokenPatterns: readonly RegExp[] = [
  /-----BEGIN [A-Z ]*PRIVATE KEY-----/,
  /[a-z0-9]:\/\/[^\s/:@]+:(?!\$)[^\s/@]+@/i,
  /\bgh[pousr]_[A-Za-z0-9]{36,}\b/,
  /\bgithub_pat_[A-Za-z0-9_]{40,}/,
  /\bglpat-[\w-]{20,}/,
  /\bxox[abprs]-[\w-]{10,}/,
  /\b[rs]k_live_[A-Za-z0-9]{16,}/,
  /\bnpm_[A-Za-z0-9]{36}\b/,
  /\bAIza[\w-]{35}/,
  /(?<![\w-])eyJ[\w-]{10,}\.eyJ[\w-]{10,}\.[\w-]{20,}/,
];

/** True if a value is probably a secret. */
export function looksSecret(name: string, value: string): boolean {
  if (isOversized(value)) return false;
  return tokenPatterns.some((shape) => shape.test(value)) || isNamedSecret(name, value);
}

/** An oversized value is already an error, so scanning it would only waste time. */
function isOversized(value: string): boolean {
  return value.length > sizeLimits.object;
}

function isNamedSecret(name: string, value: string): boolean {
  // Paths, variable references, booleans and small numbers are not secrets, whatever their name.
  const isPlain = /^(|\/.*|\.\/.*|\$.*|true|false|yes|no|on|off|none|null|\d{1,5})$/i.test(value.trim());
  return secretNamePattern.test(name) && !isPlain;
}

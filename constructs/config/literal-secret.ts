import type { Draft } from "../core/draft.ts";
import {
  isSecret,
  looksSecret,
  secretArgumentText,
  secretArgumentIndexes,
} from "../../internal/validation/secret-patterns.ts";

/** Reports a plaintext secret in a manifest, where it is visible to every reader and stays in version control. */
export function checkLiteralSecret(
  draft: Draft,
  fieldPath: string,
  name: string,
  value: unknown,
  fix = useSecret,
): void {
  if (typeof value !== "string") return;
  const code = isSecret(name, value)
    ? "literal-secret"
    : looksSecret(name, value)
      ? "secret-suspected"
      : undefined;
  if (code === undefined) return;
  draft.report(code, fieldPath, { message: messages[code], fix });
}

/** Reports likely secrets in `command` or `args`, such as `--password=…`. */
export function checkSecretArguments(draft: Draft, fieldPath: string, words: readonly string[]): void {
  for (const index of secretArgumentIndexes(words))
    draft.report("secret-suspected", `${fieldPath}.${index}`, secretArgumentText);
}

const messages = {
  "literal-secret": "the value is a plaintext secret, which anyone who can read the object can see",
  "secret-suspected": "the value looks like a plaintext secret, which anyone who can read the object can see",
} as const;
const useSecret =
  "Use value(key) of a SecretRef, StoredSecret or Secret, or lateSecret() in a Pulumi program";

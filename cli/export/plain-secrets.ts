import querystring from "node:querystring";
import type { ExportFile } from "../../delivery/gitops/layout.ts";
import { hasSecretData } from "../../delivery/gitops/prepare.ts";
import { type Problem, ProblemsError } from "../../internal/errors.ts";
import { omit } from "../../internal/kube/model/fields.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { dependsOnAnnotation } from "../../internal/kube/model/order.ts";
import { spellings } from "../../internal/ssh/mask.ts";
import { type ConfigSecret, isIdentifier, scalarsIn } from "../bundle/config-secrets.ts";
import type { ExportArguments } from "./options.ts";

/** Shorter secrets also appear by chance, as "postgres" does. */
const shortest = { refused: 12, warned: 6 };
const code = "KEELSON_NOT_SUPPORTED";

/**
 * Refuses files that would show a secret: a Secret that is not encrypted or repeats its values in an annotation, or one of
 * the stack's secret values in any encoding that logs mask. Returns warnings for the secrets that may match by chance.
 *
 * @throws ProblemsError
 */
export function rejectPlainSecrets(
  files: readonly ExportFile[],
  tool: ExportArguments["tool"],
  secrets: readonly ConfigSecret[],
): readonly string[] {
  const sought = secrets
    .filter(({ value }) => value.trim().length >= shortest.warned)
    .map((secret) => ({ ...secret, isIn: finder(secret.value) }));
  const warnings = new Set<string>();
  const problems = files.flatMap(({ path: where, content, sops }): readonly Problem[] => {
    const object = content as KubeObject;
    if (sops === undefined && hasSecretData(object))
      return [
        { code, where, message: `${nameOf(object)} would be written in plain text`, fix: secretFixes[tool] },
      ];
    const plain = sops === undefined ? object : omit(omit(object, "data"), "stringData");
    const text = searchable([...textsOf(plain), ...scalarsIn(object["binaryData"]).map(fromBase64)]);
    const { refused = [], warned = [] } = Object.groupBy(
      sought.filter(({ isIn }) => isIn(text)),
      ({ value, mayBePublic }) => (value.length < shortest.refused || mayBePublic ? "warned" : "refused"),
    );
    for (const { key, isPart } of warned)
      warnings.add(
        `The export has text that matches ${isPart ? "a part of the" : "the short"} secret configuration value "${key}". Check that it is public, or matches by chance, before you commit it`,
      );
    if (refused[0] !== undefined) return [shownValue(where, refused[0])];
    return sops === undefined ? [] : repeatedValues(where, object);
  });
  if (problems.length > 0) throw new ProblemsError("export the program", problems);
  return [...warnings];
}

function shownValue(where: string, { key, isPart }: ConfigSecret): Problem {
  const fix = "Put the value into a Secret, with lateSecret(config.requireSecret(…))";
  return {
    code,
    where,
    message: `it would show ${isPart ? "a part of " : ""}the secret configuration value "${key}" in plain text`,
    fix: isPart
      ? `${fix}. If that part is public, also store it with \`pulumi config set --plaintext\``
      : fix,
  };
}

/** A value that is also a name or a label, such as that of a database, is no secret. */
function repeatedValues(where: string, secret: KubeObject): readonly Problem[] {
  const { annotations = {}, name, namespace, labels } = secret.metadata;
  const names = scalarsIn([name, namespace, labels, annotations[dependsOnAnnotation]]).join("\n");
  const valuesIn = (field: string, read: (text: string) => string): readonly string[] =>
    Object.entries(secret[field] ?? {}).flatMap(([key, text]) =>
      scalarsIn(text)
        .map(read)
        .filter((value) => !isIdentifier(key, value)),
    );
  const finders = [...valuesIn("stringData", String), ...valuesIn("data", fromBase64)]
    .filter((value) => value.trim().length >= shortest.refused && !names.includes(value.trim()))
    .map(finder);
  return Object.entries(annotations).flatMap(([key, value]) => {
    const text = searchable(textsOf(value));
    if (!finders.some((isIn) => isIn(text))) return [];
    const message = `the annotation "${key}" would show a value of ${nameOf(secret)} in plain text`;
    return [
      { code, where, message, fix: "Remove the annotation, because SOPS encrypts only a Secret's data" },
    ];
  });
}

function finder(secret: string): (text: string) => boolean {
  const forms = [...new Set(spellings(secret.trim()))].map(unwrapped);
  return (text) => forms.some((form) => text.includes(form));
}

/** Each language escapes other characters in URLs and in JSON, so the texts are also searched without those escapes. */
function searchable(texts: readonly string[]): string {
  const readings = texts.flatMap((text) => [
    text,
    querystring.unescape(text),
    querystring.unescape(text.replaceAll("+", " ")),
    text.replaceAll(/\\(?:u[\da-fA-F]{4}|["\\/nrt])/gu, (escape) => JSON.parse(`"${escape}"`) as string),
    text.replaceAll("''", "'"),
  ]);
  return [...new Set(readings)].map(unwrapped).join("\0");
}

/** A template may indent a key's lines, and Base64 may be wrapped. */
function unwrapped(text: string): string {
  return text
    .split("\n")
    .map((line) => line.trim())
    .join("");
}

/** All keys and values. */
function textsOf(value: unknown): readonly string[] {
  return typeof value === "object" && value !== null
    ? Object.entries(value).flat().flatMap(textsOf)
    : scalarsIn(value);
}

function fromBase64(text: string): string {
  return Buffer.from(text, "base64").toString();
}

const external =
  "keep the values in an external store with StoredSecret, or refer to an existing Secret with SecretRef";
const secretFixes = {
  flux: `Set the GitOpsWorkload's sops property, ${external}`,
  argocd: `Argo CD cannot decrypt SOPS files, so ${external}`,
};

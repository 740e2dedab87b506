/** Follows the data of looked-up Secrets. Templates may transform it, so renders with other data show where it goes. */
import { KeelsonError } from "../../../internal/errors.ts";
import { valueAt } from "../../../internal/kube/model/fields.ts";
import type { Manifest } from "../../core/manifest.ts";
import { isSameJson } from "../../values/json.ts";
import { surelyMentions } from "./chart-text.ts";
import { type Field, type Fields, isSecret } from "./fields.ts";
import type { Release } from "./template.ts";

/** Two ways to keep the data of Secrets from a chart: without them, and with other characters in them. */
export const secretDisguises: readonly ((live: Manifest) => Manifest | undefined)[] = [
  (live) => (isSecret(live) ? undefined : live),
  (live) => (isSecret(live) ? scrambled(live) : live),
];

/**
 * The IDs of the fields that the data of Secrets has reached.
 *
 * @param disguised the fields of each disguised render that has succeeded
 */
export function fieldsFromSecrets(
  fields: Fields,
  disguised: readonly Fields[],
  secrets: readonly Manifest[],
): ReadonlySet<string> {
  const texts = secrets.flatMap(dataOf).flatMap(([, encoded]) => [encoded, atob(encoded).trim()]);
  const isReached = (id: string, { manifest, path, value }: Field): boolean => {
    if (/^(apiVersion|kind|metadata\.name(space)?)$/u.test(path.join("."))) return false;
    const others = disguised.flatMap((each) => each.get(id) ?? []);
    if (others.length > 0) return !others.some((other) => isSameJson(other.value, value));
    if (typeof value !== "string") return false;
    return (
      (isSecret(manifest) && /^(data|stringData)$/u.test(String(path[0]))) ||
      texts.some((text) => text !== "" && value.includes(text))
    );
  };
  return new Set([...fields].flatMap(([id, field]) => (isReached(id, field) ? [id] : [])));
}

/**
 * Helm's error, or a version without its message if that may show a secret. It cannot if the chart has it word for word,
 * or if a render with other secrets fails alike.
 */
export function safeFailure(
  { path, source }: Release,
  failure: KeelsonError,
  otherRenders: readonly (() => unknown)[],
): KeelsonError {
  const own = /execution error at \([-\w./:]+\): (.+)$/su.exec(failure.message)?.[1];
  if (own !== undefined && surelyMentions(source, own)) return failure;
  const failsAlike = (render: () => unknown): boolean => {
    const other = render();
    return KeelsonError.is(other) && other.message === failure.message;
  };
  if (otherRenders.some(failsAlike)) return failure;
  const place = /[-\w./]*(templates\/[-\w./]+(:\d+)?|schema\(s\))/u.exec(failure.message)?.[0];
  return new KeelsonError(
    failure.code,
    `Cannot render chart "${path}": helm failed${place === undefined ? "" : ` in the chart's ${place}`}. Its message is hidden, because it may show a secret`,
    {
      fix: "Read that template, or run `helm template --dry-run=server` with the same values to see the message",
    },
  );
}

function dataOf(secret: Manifest): readonly (readonly [string, string])[] {
  return Object.entries((valueAt(secret, "data") ?? {}) as Record<string, string>);
}

/** Letters and digits stay what they are, so that most templates can still parse the text. */
function scrambled(secret: Manifest): Manifest {
  const shift = (text: string): string => {
    const next = text.replaceAll(/[a-z\d]/giu, (each) => successors[successors.indexOf(each) + 1] ?? "");
    return next === text ? `${text}x` : next;
  };
  const data = Object.fromEntries(dataOf(secret).map(([key, encoded]) => [key, btoa(shift(atob(encoded)))]));
  // kubectl copies the data into this annotation.
  const annotations = Object.entries(secret.metadata?.annotations ?? {}).filter(
    ([name]) => name !== "kubectl.kubernetes.io/last-applied-configuration",
  );
  const metadata = { ...secret.metadata, annotations: Object.fromEntries(annotations) };
  return Object.assign({}, secret, { data, metadata });
}

const successors = "abcdefghijklmnopqrstuvwxyzaABCDEFGHIJKLMNOPQRSTUVWXYZA01234567891";

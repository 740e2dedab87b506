import { Masker } from "../../../internal/ssh/mask.ts";
import { isRecord } from "../../../internal/validation/is-record.ts";
import type { Schema } from "../../../internal/validation/schema.ts";
import { joinPath, type Violation, violationsOf } from "../../../internal/validation/validate.ts";
import { isList, Secret, secretTexts, Unknown, type Value } from "./values.ts";

/** An input property that Pulumi's Check call rejects. */
export interface CheckProblem {
  readonly path: string;
  readonly reason: string;
}

/**
 * Validates a resource's inputs and returns every problem, without secret values. Values that a preview does not know are
 * accepted: Pulumi calls Check again once they are known.
 */
export function checkInputs(schema: Schema, inputs: Value): readonly CheckProblem[] {
  const isUnresolved = (value: unknown): boolean => value instanceof Unknown;
  return violationsOf(schema, toPlain(inputs), { isUnresolved }).map((violation) => ({
    path: joinPath("", violation.path),
    reason: withoutSecrets(violation, inputs),
  }));
}

/** Removes secret marks. Unknown values stay. */
function toPlain(value: Value): unknown {
  if (value instanceof Secret) return toPlain(value.value);
  if (value === null || typeof value !== "object" || value instanceof Unknown) return value;
  if (isList(value)) return value.map(toPlain);
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, toPlain(item)]));
}

/** Masking alone would miss a secret that is very short, is a number, or is quoted only in part. */
function withoutSecrets({ path, message }: Violation, inputs: Value): string {
  const rejected = valueAlong(inputs, path);
  const secrets = secretTexts(rejected);
  if (secrets.length === 0 && !(rejected instanceof Secret)) return message;
  const masker = new Masker();
  for (const secret of secrets) masker.add(secret);
  return masker.mask(message.replace(/, but got .*/su, ""));
}

/** The value at a path, or the last one that exists on the way. It is marked as secret if one of its ancestors is. */
function valueAlong(value: Value, path: Violation["path"]): Value {
  if (value instanceof Secret) return new Secret(valueAlong(value.value, path));
  const [key, ...rest] = path;
  if (key === undefined || !(isRecord(value) || Array.isArray(value)) || !Object.hasOwn(value, key))
    return value;
  return valueAlong((value as Readonly<Record<string | number, Value>>)[key] ?? null, rest);
}

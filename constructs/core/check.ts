/** Runs the schemas of `internal/validation/` on a construct's properties, and reports their violations as findings. */
import { properties } from "../../internal/validation/property-names.ts";
import {
  dependingOn,
  number,
  object,
  satisfying,
  type Schema,
  type Schemas,
} from "../../internal/validation/schema.ts";
import { describeValue } from "../../internal/validation/describe-value.ts";
import { findTooDeep } from "../../internal/validation/input-limits.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import { violationsOf } from "../../internal/validation/validate.ts";
import { isPlainObject } from "../values/json.ts";
import type { Draft } from "./draft.ts";
import type { FindingCode } from "./finding.ts";

interface CheckOptions {
  /** The code for every violation except an unknown property. @default "invalid-value" */
  readonly code?: FindingCode;
  /** @default - a request to correct the value */
  readonly fix?: string;
}

/** Reports each violation of a schema as a finding. Returns true if there are none. */
export function check(
  draft: Draft,
  fieldPath: string,
  value: unknown,
  schema: Schema,
  options: CheckOptions = {},
): boolean {
  const { code = "invalid-value", fix } = options;
  const violations = violationsOf(schema, value);
  for (const { path, message, known } of violations) {
    const field = (fieldPath === "" ? path : [fieldPath, ...path]).join(".");
    if (known === undefined)
      draft.report(code, field, { message, fix: fix ?? `Set ${field} to a valid value` });
    else
      draft.report("unknown-property", field, {
        message,
        fix: known.length === 0 ? "Remove the property" : `Use one of ${known.join(", ")}`,
      });
  }
  return violations.length === 0;
}

// Building a schema costs more than running it, and large apps create thousands of constructs.
const propertySchemas = new Map<string, Schema>();

/** Reports unknown properties only, so that a misspelled one is not ignored. */
export function checkProperties(
  draft: Draft,
  fieldPath: string,
  value: unknown,
  known: readonly string[],
): void {
  const schema =
    propertySchemas.get(known.join()) ??
    properties<Record<string, unknown>>(Object.fromEntries(known.map((name) => [name, true] as const)));
  propertySchemas.set(known.join(), schema);
  check(draft, fieldPath, value, schema);
}

/** Whether a value stands for an unset object in a program without types, such as the `false` of `isProd && { … }`. */
export function isEmpty(value: unknown): boolean {
  return Array.isArray(value) ? value.length === 0 : !value;
}

const plainObject = satisfying("an object literal", isPlainObject, { secret: true });

/** Reports a value that is not an object literal. */
export function checkIsObject(draft: Draft, fieldPath: string, value: unknown, example: string): boolean {
  return check(draft, fieldPath, value, plainObject, { fix: `Use an object such as ${example}` });
}

/** An object literal with these properties and no others. A construct or late value is rejected as a whole. */
export function objectLiteral(required: Schemas, optional: Schemas): Schema {
  const schema = object(required, optional);
  return dependingOn<unknown>((value) => (isRecord(value) && !isPlainObject(value) ? plainObject : schema));
}

/** Some properties of an object whose other properties are validated elsewhere. */
export function someProperties(required: Schemas, optional: Schemas): Schema {
  return object(required, optional, { open: true });
}

/** An integer within inclusive bounds. */
export function integer(min: number, max: number): Schema<number> {
  return number({ min, max, whole: true });
}

export const portNumber = integer(1, 65_535);

/** Quotes a value for a message. */
export function show(value: unknown): string {
  return findTooDeep(value) === undefined ? JSON.stringify(value) : describeValue(value);
}

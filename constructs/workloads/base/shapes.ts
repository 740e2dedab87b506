import { isRecord } from "../../../internal/validation/is-record.ts";
import {
  anything,
  anyText,
  dependingOn,
  list,
  record,
  satisfying,
  type Schemas,
} from "../../../internal/validation/schema.ts";
import { violationsOf } from "../../../internal/validation/validate.ts";
import { check, isEmpty, someProperties } from "../../core/check.ts";
import type { Draft } from "../../core/draft.ts";

const entry = satisfying("a value", (value) => value !== null);
const anObject = satisfying("an object", isRecord, { secret: true });
// The check of each peer reports a malformed one, with the valid forms.
const clients = dependingOn((from) => (from === null ? anything : list(anything)));
const objects = record(anyText, anObject);

/** The properties that are read even if their own checks fail. A JavaScript program can pass anything for them. */
const shapes: Schemas = {
  access: someProperties({}, { from: clients, to: list(entry) }),
  patch: anObject,
  env: anObject,
  shared: list(entry),
  files: record(anyText, entry),
  volumes: objects,
  init: objects,
  sidecars: objects,
  containers: objects,
};

/** A workload's properties in a form that can be read. */
interface Readable<P> {
  /** The properties, with an empty value in place of each malformed one. */
  readonly props: P;
  /** Reports the malformed ones that are not empty. */
  readonly report: (draft: Draft) => void;
}

export function readable<P extends object>(given: P): Readable<P> {
  const malformed = Object.entries(shapes)
    .map(([name, shape]) => ({ name, shape, value: Reflect.get(given, name) as unknown }))
    .filter(({ shape, value }) => value !== undefined && violationsOf(shape, value).length > 0);
  const empty = malformed.map(({ name }) => [name, name === "shared" ? [] : {}] as const);
  return {
    props: empty.length === 0 ? given : { ...given, ...Object.fromEntries(empty) },
    report: (draft) => {
      for (const { name, shape, value } of malformed) if (!isEmpty(value)) check(draft, name, value, shape);
    },
  };
}

import { KeelsonError } from "../../../internal/errors.ts";
import { withoutPlaceholder } from "./input-in-outputs.ts";
import type { AnyResource, Migration } from "./resource.ts";
import type { ResourceState } from "./state.ts";
import { isValueRecord, unwrapSecret, type Value } from "./values.ts";

type Part = keyof Migration;
type Formatted = Pick<AnyResource, "type" | "migrations" | "inputInOutputs">;

/** Holds the format version of stored inputs or outputs. Version 1, of resources without migrations, omits it. */
const formatKey = "keelsonFormat";

/** Adds the format version to inputs or outputs, unless it is 1. */
export function withFormatVersion(resource: Formatted, value: Value): Value {
  const format = newestOf(resource);
  return format === 1 || !isValueRecord(value) ? value : { ...value, [formatKey]: format };
}

/**
 * Converts inputs or outputs that any earlier keelson version wrote to the current format.
 *
 * @throws KeelsonError KEELSON_NOT_SUPPORTED if a newer keelson wrote them
 */
export function migrate(resource: Formatted, part: Part, value: Value): Value {
  if (!isValueRecord(value)) return value;
  const { [formatKey]: mark, ...plain } = value;
  const format = Number(unwrapSecret(mark) ?? 1);
  if (format > newestOf(resource)) throw newerFormatError(resource, format);
  return (resource.migrations ?? [])
    .slice(format - 1)
    .reduce((before, step) => step[part]?.(before) ?? before, plain);
}

/** Converts both inputs and outputs to the current format, with all inputs in their place. */
export function migrateState(resource: Formatted, state: ResourceState): ResourceState {
  const [inputs, outputs] = [
    migrate(resource, "inputs", state.inputs),
    migrate(resource, "outputs", state.outputs),
  ];
  return { id: state.id, inputs: withoutPlaceholder(resource, inputs, { outputs }), outputs };
}

function newestOf({ migrations = [] }: Formatted): number {
  return migrations.length + 1;
}

function newerFormatError(resource: Formatted, format: number): KeelsonError {
  const known = String(newestOf(resource));
  return new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot read the state of a ${resource.type}: it has format ${String(format)}, but this version of keelson only reads formats up to ${known}`,
    { fix: "Upgrade keelson to the version that last updated this stack, or a later one" },
  );
}

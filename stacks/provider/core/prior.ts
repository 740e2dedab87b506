import type { AnyResource, Prior } from "./resource.ts";
import { migrate } from "./state-migrations.ts";
import { type ResourceState, triedInputs } from "./state.ts";
import { isValueRecord, reveal, type ValueRecord } from "./values.ts";

/**
 * Uses the latest inputs that were attempted: those of a failed update, which Pulumi does not store, or else the stored
 * ones.
 */
export function priorOf(
  resource: AnyResource,
  stored: ResourceState,
): Prior<unknown, Record<string, unknown>> {
  const outputs: ValueRecord = isValueRecord(stored.outputs) ? stored.outputs : {};
  const tried = triedInputs(outputs);
  return {
    id: stored.id,
    inputs: reveal(tried === undefined ? stored.inputs : migrate(resource, "inputs", tried)),
    lastCompleted: reveal(stored.inputs),
    outputs: reveal(outputs) as Record<string, unknown>,
  };
}

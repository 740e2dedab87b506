import type { AnyResource } from "./resource.ts";
import { isValueRecord, unknown, type Value } from "./values.ts";

/** The inputs of a preview as Pulumi gets them back from Check. Those of an update are unchanged. */
export function withholdInputs({ unplannedInputs }: AnyResource, inputs: Value): Value {
  if (unplannedInputs === undefined || !isValueRecord(inputs)) return inputs;
  const { preview, ...others } = inputs;
  if (preview === undefined) return inputs;
  return { ...others, ...Object.fromEntries(unplannedInputs.map((name) => [name, unknown])) };
}

/** Reverts `withholdInputs`, from the inputs that the program has declared. */
export function restoreInputs({ unplannedInputs }: AnyResource, inputs: Value, declared?: Value): Value {
  if (unplannedInputs === undefined || !isValueRecord(inputs) || !isValueRecord(declared)) return inputs;
  if (declared["preview"] === undefined) return inputs;
  const isWithheld = (name: string): boolean => name === "preview" || unplannedInputs.includes(name);
  return Object.fromEntries([
    ...Object.entries(inputs).filter(([name]) => !isWithheld(name)),
    ...Object.entries(declared).filter(([name]) => isWithheld(name)),
  ]);
}

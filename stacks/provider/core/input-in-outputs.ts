// A program can read only the outputs of the state, so a resource repeats its credentials there. They are most of a small
// app's state, so the stored input is a placeholder.
import type { AnyResource } from "./resource.ts";
import { hasUnknown, isValueRecord, Secret, unwrapSecret, type Value } from "./values.ts";

const placeholder = "keelson:in-outputs";

/** The inputs as Pulumi stores them. */
export function withPlaceholder({ inputInOutputs }: AnyResource, inputs: Value): Value {
  if (inputInOutputs === undefined || !isValueRecord(inputs)) return inputs;
  const given = inputs[inputInOutputs.name];
  if (given === undefined || hasUnknown(given)) return inputs;
  return { ...inputs, [inputInOutputs.name]: new Secret(placeholder) };
}

/** Reverts `withPlaceholder`, from the inputs that the program has declared or else from the resource's outputs. */
export function withoutPlaceholder(
  { inputInOutputs }: Pick<AnyResource, "inputInOutputs">,
  inputs: Value,
  { declared, outputs }: { readonly declared?: Value | undefined; readonly outputs?: Value | undefined },
): Value {
  if (inputInOutputs === undefined || !isValueRecord(inputs)) return inputs;
  const { name, from } = inputInOutputs;
  const { [name]: stored, ...others } = inputs;
  if (unwrapSecret(stored) !== placeholder) return inputs;
  const found = [
    isValueRecord(declared) ? declared[name] : undefined,
    ...from.map((output) => (isValueRecord(outputs) ? outputs[output] : undefined)),
  ].find((each) => each !== undefined && unwrapSecret(each) !== "" && unwrapSecret(each) !== placeholder);
  return found === undefined ? others : { ...others, [name]: found };
}

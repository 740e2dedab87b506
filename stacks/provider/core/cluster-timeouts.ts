import { withTimeoutScale } from "../../../internal/waiting/timeout-scale.ts";
import { isValueRecord, reveal, type Value } from "./values.ts";

/** Runs a resource's work with the `timeoutScale` of the cluster that its inputs describe, if they describe one. */
export function withClusterTimeouts<Result>(inputs: Value, work: () => Result): Result {
  const { cluster } = (reveal(inputs) ?? {}) as { readonly cluster?: Value };
  if (!isValueRecord(cluster)) return work();
  const scale = cluster["timeoutScale"];
  return withTimeoutScale({ timeoutScale: typeof scale === "number" ? scale : undefined }, work);
}

import { type ErrorCode, KeelsonError } from "../errors.ts";

/**
 * Finds a rejected SSH login among an error and its causes. A tunnel reports one as an unreachable destination.
 *
 * @param others - Further codes that count as a rejection.
 */
export function rejectedLoginIn(error: unknown, others: readonly ErrorCode[] = []): KeelsonError | undefined {
  if (KeelsonError.is(error) && ["KEELSON_HOST_AUTH_FAILED", ...others].includes(error.code)) return error;
  if (!(error instanceof Error)) return undefined;
  const causes: readonly unknown[] = error instanceof AggregateError ? error.errors : [error.cause];
  return causes.map((cause) => rejectedLoginIn(cause, others)).find((found) => found !== undefined);
}

import { failureOf } from "../../internal/kube/errors.ts";
import { retry } from "../../internal/waiting/retry.ts";
import type { Session } from "./session.ts";

/** Just after a restore, controllers update the status of objects often. */
const maxAttempts = 10;

/** Repeats a read and the write that depends on it, for as long as another client changes the object in between. */
export function retryOnConflict<Result>(
  { cluster, signal }: Session,
  what: string,
  attempt: () => Promise<Result>,
): Promise<Result> {
  return retry({
    what: `${what} on cluster "${cluster}"`,
    signal,
    attempt,
    pauseAfter: (error, attempts) =>
      failureOf(error) === "conflict" && attempts < maxAttempts ? 0 : undefined,
  });
}

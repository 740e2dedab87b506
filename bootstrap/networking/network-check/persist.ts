import { throwIfAborted } from "../../../internal/errors.ts";
import { pause } from "../../../internal/waiting/pause.ts";
import { scaled } from "../../../internal/waiting/timeout-scale.ts";

export interface Attempts<Item, Failure extends Item> {
  readonly signal: AbortSignal;
  /** Tries the items, giving each connection this many seconds, and returns those that failed. */
  readonly attempt: (items: readonly Item[], seconds: number) => Promise<readonly Failure[]>;
  /** How long after the start these failures are still tried again, before `timeoutScale` is applied. */
  readonly retryForMs: (failures: readonly Failure[]) => number | Promise<number>;
  /** When the result is needed, as a value of `performance.now()`. It shortens `retryForMs`. @default - never */
  readonly endsAt?: number | undefined;
}

/** On an overloaded host, one attempt can take longer than the whole deadline. */
const minAttempts = 3;
/** A failure that has lasted for less is no result, however little time is left. */
const minRetryMs = 5000;
/** The last attempt, and the cleanup after it. */
const finishMs = 6000;

/**
 * Tries each item until it has passed once, and returns those that never did. Packets get lost, and rules reach the
 * nodes some time after the API has them.
 */
export async function persist<Item, Failure extends Item>(
  items: readonly Item[],
  { signal, attempt, retryForMs, endsAt = Infinity }: Attempts<Item, Failure>,
): Promise<readonly Failure[]> {
  const start = performance.now();
  let failures = items.length === 0 ? [] : await attempt(items, 1);
  // It never shrinks: an item may have failed only because of another one that has just passed.
  let longestMs = 0;
  for (let count = 1; failures.length > 0; count += 1) {
    if (count >= minAttempts) {
      longestMs = Math.max(longestMs, await retryForMs(failures));
      const availableMs = Math.max(minRetryMs, endsAt - finishMs - start);
      if (performance.now() - start > Math.min(scaled(longestMs), availableMs)) break;
    }
    await pause(count < minAttempts ? 100 : 1000, signal);
    throwIfAborted(signal, "check the network");
    failures = await attempt(failures, Math.min(count, 3));
  }
  return failures;
}

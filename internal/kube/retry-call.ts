import { messageOf } from "../errors.ts";
import { retry } from "../waiting/retry.ts";
import { failureOf } from "./errors.ts";
import type { Failure } from "./status.ts";

export interface RetriedCall<Answer> {
  /** `apply Deployment shop/web`, for messages. */
  readonly what: string;
  /** Makes the call, which may be several requests. It must be safe to repeat after it took effect. */
  readonly send: () => Promise<Answer>;
  /** Whether the same run creates the Namespace or CRD, which the API server may not know yet. @default false */
  readonly isExpected?: boolean;
  /** Whether to wait for a server that does not respond, as while a control plane restarts. @default false */
  readonly waitsForServer?: boolean;
  readonly onWaiting?: (why: string) => void;
  readonly signal: AbortSignal | undefined;
  /** How long to keep retrying, in milliseconds. @default 30000 */
  readonly deadlineMs?: number;
  /** How often to retry at once after a conflicting write. @default 5 */
  readonly maxRaces?: number;
}

const firstPauseMs = 250;
const longestPauseMs = 4000;

/**
 * Retries an idempotent call while it fails for a transient reason, such as a conflicting write, an admission webhook
 * that is starting, a terminating namespace or an etcd error.
 *
 * @throws the error of the last attempt; KeelsonError KEELSON_ABORTED
 */
export function retryCall<Answer>(call: RetriedCall<Answer>): Promise<Answer> {
  const { what, send, onWaiting, signal, deadlineMs = 30_000, maxRaces = 5 } = call;
  const deadline = performance.now() + deadlineMs;
  let races = 0;
  let mayOverrun = deadlineMs > 0;
  return retry({
    what,
    signal,
    attempt: send,
    pauseAfter: (error, attempts) => {
      const failure = failureOf(error);
      const pauseMs = Math.min(firstPauseMs * 2 ** (attempts - races - 1), longestPauseMs);
      if (!isRetried(failure, call)) return undefined;
      if (performance.now() + pauseMs > deadline) {
        // The API server gives up on a write after 34 seconds, so one timeout alone outlasts the default deadline.
        if (failure !== "server" || !mayOverrun) return undefined;
        mayOverrun = false;
      }
      if (failure === "conflict") {
        races += 1;
        return races > maxRaces ? undefined : 0;
      }
      onWaiting?.(messageOf(error));
      return pauseMs;
    },
  });
}

function isRetried(failure: Failure, call: RetriedCall<unknown>): boolean {
  if (failure === "missing") return call.isExpected === true;
  if (failure === "unreachable") return call.waitsForServer === true;
  return failure !== "final";
}

import { messageOf } from "../errors.ts";
import { retry } from "../waiting/retry.ts";
import { scaled } from "../waiting/timeout-scale.ts";
import { failureOf } from "./errors.ts";
import type { BorrowedClient, KubeRequest } from "./request.ts";
import { describeRequest } from "./send-request.ts";
import { failedWebhookIn, type Failure } from "./status.ts";

/** The failures that a client waits out, beyond the few seconds for which every client retries. */
export interface RetryPolicy {
  /** How long each request is retried, in milliseconds, before the cluster's `timeoutScale` is applied. */
  readonly deadlineMs: number;
  /** Replaces `deadlineMs` until a request has succeeded, for a server that should be up already. @default - `deadlineMs` */
  readonly firstDeadlineMs?: number;
  /** The failures after which a read is retried. A read with its own `timeoutMs` is a probe, and waits only for etcd. */
  readonly reads: readonly Failure[];
  /** The failures after which a write is retried. A POST waits only if it has `isRepeatable`. */
  readonly writes: readonly Failure[];
  /** Called with the error's message before each pause. */
  readonly onWaiting?: (why: string) => void;
  /** Whether to stop waiting. The requests that clean up after a cancelled run have no signal. @default - never */
  readonly isCancelled?: () => boolean;
}

/** A client that sends each request for as long as the policy allows, and then throws the last error. */
export function withRetryPolicy(client: BorrowedClient, policy: RetryPolicy): BorrowedClient {
  let deadlineMs = policy.firstDeadlineMs ?? policy.deadlineMs;
  const send = async <Answer>(request: KubeRequest, attempt: () => Promise<Answer>): Promise<Answer> => {
    const answer = await sendWithPolicy({ ...policy, deadlineMs }, request, attempt);
    ({ deadlineMs } = policy);
    return answer;
  };
  return {
    request: (request) => send(request, () => client.request(request)),
    find: (path, options) => send({ ...options, path }, () => client.find(path, options)),
  };
}

function sendWithPolicy<Answer>(
  policy: RetryPolicy,
  request: KubeRequest,
  send: () => Promise<Answer>,
): Promise<Answer> {
  const deadline = performance.now() + scaled(policy.deadlineMs);
  let mayOverrun = true;
  return retry({
    what: describeRequest(request),
    signal: request.signal,
    attempt: send,
    pauseAfter: (error, attempts) => {
      const failure = failureOf(error);
      if (!retriedFailures(policy, request).includes(failure) || policy.isCancelled?.() === true)
        return undefined;
      // A write gives a webhook time to start. A dry run would only delay the preview by as much.
      const isDryRun = request.query?.["dryRun"] !== undefined;
      if (isDryRun && attempts > 1 && failedWebhookIn(messageOf(error)) !== undefined) return undefined;
      const pauseMs = Math.min(250 * 2 ** (attempts - 1), 4000);
      if (performance.now() + pauseMs > deadline) {
        // The API server gives up on a write after 34 seconds, so one timeout alone can outlast the deadline.
        if (failure !== "server" || !mayOverrun) return undefined;
        mayOverrun = false;
      }
      policy.onWaiting?.(messageOf(error));
      return pauseMs;
    },
  });
}

function retriedFailures({ reads, writes }: RetryPolicy, request: KubeRequest): readonly Failure[] {
  const { method = "GET", timeoutMs, isRepeatable = method !== "POST" } = request;
  if (!isRepeatable) return [];
  if (method !== "GET") return writes;
  return timeoutMs === undefined ? reads : reads.filter((failure) => failure === "etcd");
}

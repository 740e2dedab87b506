/**
 * Timeouts, retries and circuit breaking for HTTP requests from other workloads to a service's main port. The cluster's
 * service mesh applies them, or else its gateway.
 *
 * @example
 * resilience: { timeoutSeconds: 2, retries: 2, circuitBreaker: { errorPercent: 50 } }
 */
export interface ServiceResilience {
  /** How long to wait for a response before returning 504. Such a request is not retried. @default - no timeout */
  readonly timeoutSeconds?: number;
  /**
   * How many times to retry an idempotent request (GET, HEAD, OPTIONS, PUT or DELETE) after a broken connection or a
   * 502. A mesh also retries a 503. From 0 to 10.
   *
   * @default 2
   */
  readonly retries?: number;
  /**
   * Also retries an idempotent request that has had no response for this long. Without it, a request waits for a pod
   * that has vanished without closing its connections, as after a power loss or `kubectl delete --force`.
   *
   * @default - a slow attempt is not retried
   */
  readonly attemptTimeoutMs?: number;
  /**
   * Stops sending requests for `pauseSeconds` (default 10) once more than `errorPercent` of the responses are 5xx. A
   * mesh counts consecutive errors of each pod instead: 5 for 50 percent.
   *
   * @default - no circuit breaker
   */
  readonly circuitBreaker?: { readonly errorPercent: number; readonly pauseSeconds?: number };
}

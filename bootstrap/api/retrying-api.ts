import { KubeApi } from "../../internal/kube/api.ts";
import type { KubeClient } from "../../internal/kube/client.ts";
import { retryCall } from "../../internal/kube/retry-call.ts";
import { scaled } from "../../internal/waiting/timeout-scale.ts";
import type { Operation } from "../host/operation.ts";
import type { ClusterApi } from "./cluster-api.ts";

export interface RetryOptions {
  readonly signal: AbortSignal;
  readonly onWaiting: (why: string) => void;
  /** How long each call is retried, in milliseconds, before the cluster's `timeoutScale` is applied. @default 60000 */
  readonly deadlineMs?: number;
}

/** How an operation on a host retries. A preview changes nothing, so it does not wait. */
export function retryOptionsOf(operation: Operation, host: string): RetryOptions {
  const onWaiting = (why: string): void => {
    operation.log(host, why);
  };
  return { signal: operation.signal, onWaiting, ...(operation.preview && { deadlineMs: 0 }) };
}

/** Retries reads and writes while the API server or etcd is overloaded or restarting. */
export function retryingApi(api: ClusterApi, options: RetryOptions): ClusterApi {
  return {
    ...retryingWrites(api, options),
    node: (name) => retry(() => api.node(name), options),
    leaseRenewal: (name) => retry(() => api.leaseRenewal(name), options),
  };
}

/**
 * Retries only the writes, for a caller whose reads find out whether the API is down. The client retries only quick
 * failures, and no POST. These calls are safe to repeat: a token or signing request whose response was lost is never
 * used, and expires.
 */
export function retryingWrites(api: ClusterApi, options: RetryOptions): ClusterApi {
  return {
    ...api,
    deleteNode: (name) => retry(() => api.deleteNode(name), options),
    patchNode: (name, patch) => retry(() => api.patchNode(name, patch), options),
    mintJoinToken: (nodeName) => retry(() => api.mintJoinToken(nodeName), options),
    signServing: (nodeName, request) => retry(() => api.signServing(nodeName, request), options),
    recordServingRequest: (nodeName, request) =>
      retry(() => api.recordServingRequest(nodeName, request), options),
  };
}

/**
 * Waits until an API server is ready.
 *
 * @throws the error of the last attempt
 */
export function waitForReadyApi(client: KubeClient, options: RetryOptions): Promise<void> {
  return retry(() => new KubeApi(client, options.signal, scaled(5000)).checkReady(), options);
}

function retry<Result>(
  send: () => Promise<Result>,
  { signal, onWaiting, deadlineMs = 60_000 }: RetryOptions,
): Promise<Result> {
  return retryCall({
    what: "wait for the API server",
    send,
    signal,
    waitsForServer: true,
    deadlineMs: scaled(deadlineMs),
    // The caller has to read the object again before it repeats a conflicting write.
    maxRaces: 0,
    onWaiting: (why) => {
      onWaiting(`waiting for the API server: ${why}`);
    },
  });
}

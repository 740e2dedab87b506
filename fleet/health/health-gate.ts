import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { releaseCheck, type ReleaseCheckOptions } from "../../delivery/health/release-check.ts";
import type { Inventory, TargetCluster } from "../../delivery/index.ts";
import { throwIfAborted } from "../../internal/errors.ts";
import { pause } from "../../internal/waiting/pause.ts";
import { probeHttp } from "./http-probe.ts";
import { PrometheusWatch } from "./prometheus-probe.ts";
import type { HealthGateRequest, HealthResult } from "../driver/backend.ts";

const firstPauseMs = 500;
const longestPauseMs = 3000;
/** A cluster that does not respond for this long counts as unreachable, and the wave continues without it. */
const unreachableAfterMs = 10_000;

/**
 * Waits until an app on a cluster is healthy and passes its HTTP and Prometheus probes for the whole soak time. Only
 * the health of this release counts: the status of another generation or release, a paused rollout and an empty set are
 * not healthy. The logs of crashes go to `onEvent`, and never into the result, which is stored.
 *
 * @throws KeelsonError KEELSON_ABORTED, or the error of a request that the API server rejects
 */
export function waitUntilHealthy(
  target: TargetCluster,
  inventory: Inventory,
  request: HealthGateRequest,
  pods: Pick<ReleaseCheckOptions, "crashingPods" | "secrets" | "onEvent"> = {},
): Promise<HealthResult> {
  const { version, signal } = request;
  const probe = probeCheck(target, inventory.namespace, request, signal);
  const check = releaseCheck(target, { ...pods, inventory, release: version, signal });
  return waitForGate(target, request, async () => {
    const { state, reasons } = await check();
    return state === "healthy" ? probe() : { hasFailed: state === "failed", reasons };
  });
}

/** The result of one check. It has passed if there are no reasons. */
export interface HealthCheck {
  readonly hasFailed: boolean;
  readonly reasons: readonly string[];
}

/** How long a gate waits. */
export interface GateTiming extends Pick<HealthGateRequest, "deadlineMs" | "soakMs" | "limiter" | "signal"> {
  /** Called after each check that does not end the wait. Without reasons, the soak time is running. */
  readonly onWaiting?: (reasons: readonly string[]) => void;
}

/** Returns a check of HTTP and Prometheus probes. It keeps the results of queries between calls. */
export function probeCheck(
  target: TargetCluster,
  namespace: string,
  { http = [], prometheus = [] }: Pick<HealthGateRequest, "http" | "prometheus">,
  signal: AbortSignal,
): () => Promise<HealthCheck> {
  const watches = prometheus.map((probe) => new PrometheusWatch(probe, target, namespace));
  return async () => {
    const answers = await Promise.all(http.map((probe) => probeHttp(target, namespace, probe, signal)));
    if (answers.flat().length > 0) return { hasFailed: false, reasons: answers.flat() };
    const measured = await Promise.all(watches.map((watch) => watch.measure(signal)));
    return {
      hasFailed: measured.some(({ state }) => state === "refused"),
      reasons: measured.filter(({ state }) => state !== "within").map(({ reason }) => reason),
    };
  };
}

/** Repeats a check until it has passed for the whole soak time, has failed for good, or the deadline has passed. */
export async function waitForGate(
  target: TargetCluster,
  request: GateTiming,
  check: () => Promise<HealthCheck>,
): Promise<HealthResult> {
  const { deadlineMs, soakMs, onWaiting, signal } = request;
  const deadline = performance.now() + deadlineMs;
  let healthySince = Number.POSITIVE_INFINITY;
  let lastResponse = performance.now();
  let last: readonly string[] = ["the API server did not respond"];
  for (let pauseMs = firstPauseMs; ; pauseMs = Math.min(pauseMs * 1.5, longestPauseMs)) {
    const { result, queuedMs } = await withConcurrencyLimit(target, request, () =>
      check().catch(ignoreUnavailable),
    );
    // Time spent waiting for the limiter does not count against the cluster.
    lastResponse += queuedMs;
    const now = performance.now();
    if (result !== undefined) {
      last = result.reasons;
      lastResponse = now;
    } else if (now - lastResponse > unreachableAfterMs || now > deadline) return { state: "silent" };
    if (result?.hasFailed === true) return failed("not healthy", last);
    const isHealthy = result?.reasons.length === 0;
    healthySince = isHealthy ? Math.min(healthySince, now) : Number.POSITIVE_INFINITY;
    if (now - healthySince >= soakMs) return { state: "verified" };
    if (now > deadline)
      return failed("not healthy within deadlineSeconds", [
        ...last,
        ...soakProgress(now - healthySince, soakMs),
      ]);
    onWaiting?.(last);
    await pause(Math.min(pauseMs, Math.max(deadline - now, 50)), signal);
  }
}

async function withConcurrencyLimit(
  { name }: TargetCluster,
  { limiter, signal }: GateTiming,
  check: () => Promise<HealthCheck | undefined>,
): Promise<{ readonly result: HealthCheck | undefined; readonly queuedMs: number }> {
  const began = performance.now();
  const leave = await limiter?.enter();
  const queuedMs = performance.now() - began;
  try {
    throwIfAborted(signal, `wait for cluster "${name}"`);
    return { result: await check(), queuedMs };
  } finally {
    leave?.();
  }
}

function ignoreUnavailable(error: unknown): undefined {
  if (isUnreachable(error)) return undefined;
  throw error;
}

function soakProgress(forMs: number, soakMs: number): readonly string[] {
  if (forMs < 0) return [];
  return [`the app was healthy for only ${Math.floor(forMs / 1000)} s of the ${soakMs / 1000} s soak time`];
}

function failed(why: string, reasons: readonly string[]): HealthResult {
  return { state: "failed", reason: `${why}: ${reasons.slice(0, 5).join("; ")}` };
}

import { KeelsonError, throwIfAborted } from "../errors.ts";
import { pause } from "../waiting/pause.ts";
import { KubeApi } from "./api.ts";
import type { KubeClient } from "./client.ts";
import { bypassAdvice, isPermanentlyBlocked, readDrainFacts, refuseBlockedDrain } from "./drain-blockers.ts";
import type { DrainSettings } from "./drain-blockers.ts";
import { hasStatus, KubeError } from "./errors.ts";
import { Node, Pod, type PodDisruptionBudget } from "./model/kinds.ts";
import { podName, podsToEvict } from "./pods-to-evict.ts";
import { volumesToDetach } from "./volume-attachments.ts";

const defaultTimeoutSeconds = 300;
const longestPauseMs = 1000;

/** Marks a Node that keelson cordoned for a drain, as opposed to one that a user cordoned. */
export const drainAnnotation = "keelson.dev/draining";

export interface DrainOptions extends DrainSettings {
  readonly signal?: AbortSignal;
  /** The longest pause between eviction attempts, in milliseconds. @default 1000 */
  readonly retryMs?: number;
  /** Called with the pod that the drain is waiting for and the reason, whenever they change. */
  readonly onProgress?: (line: string) => void;
  /**
   * Whether to evict what can be evicted within the timeout and then succeed. For a node whose host is gone.
   * @default false
   */
  readonly bestEffort?: boolean;
  /** Called once the node is cordoned, before each attempt to evict the remaining pods. */
  readonly beforeEvictions?: () => Promise<void>;
}

/** Marks a node as unschedulable, or as schedulable again. No error if the Node is gone. */
export async function cordon(
  client: KubeClient,
  node: string,
  unschedulable: boolean,
  signal?: AbortSignal,
): Promise<void> {
  const mark = unschedulable ? true : null;
  try {
    await new KubeApi(client, signal).patch(Node, node, {
      metadata: { annotations: { [drainAnnotation]: unschedulable ? "true" : null } },
      spec: { unschedulable: mark },
    });
  } catch (error) {
    if (!hasStatus(error, 404)) throw error;
  }
}

/**
 * Cordons a node and evicts its pods through the Eviction API, which respects PodDisruptionBudgets. DaemonSet pods and
 * static pods stay. Pods that can never be evicted are reported before anything changes. If the drain fails or is
 * cancelled, a node that was schedulable is uncordoned again. For a node that leaves the cluster, it also waits until the
 * volumes of those pods are detached.
 *
 * @throws ProblemsError with every pod that cannot be evicted; nothing was changed
 * @throws KeelsonError KEELSON_TIMEOUT with the remaining pods and the reasons; KEELSON_ABORTED
 */
export async function drain(client: KubeClient, node: string, options: DrainOptions = {}): Promise<void> {
  const { signal } = options;
  const [before, facts] = await Promise.all([
    new KubeApi(client, signal).get(Node, node),
    readDrainFacts(client, node, options, signal),
  ]);
  const pinned = new Set(facts.pinned?.map(podName));
  const stays = (pod: Pod): boolean => pinned.has(podName(pod)) || options.stays?.(pod) === true;
  if (options.bestEffort !== true) refuseBlockedDrain(node, facts, options);
  const wasSchedulable = before?.spec?.unschedulable !== true;
  try {
    if (wasSchedulable) await cordon(client, node, true, signal);
    await evictAll(client, node, { ...options, stays, budgets: facts.budgets });
    if (leavesWithVolumes(before, options)) await waitForDetachment(client, node, options);
  } catch (error) {
    // No signal, because a cancelled run must uncordon the node too. A failure here must not hide the original error.
    if (wasSchedulable && options.keepCordoned !== true)
      await cordon(client, node, false).catch(() => undefined);
    throw error;
  }
}

function leavesWithVolumes(node: Node | undefined, { comesBack, bestEffort }: DrainOptions): boolean {
  return comesBack !== true && bestEffort !== true && (node?.status?.volumesInUse ?? []).length > 0;
}

/**
 * A kubelet reports that it has unmounted a volume some seconds after the pod is gone. If it is stopped before that,
 * Kubernetes waits six minutes before it attaches the volume to the pod's new node. The timeout is no error, because a
 * broken CSI driver must not keep a node from being removed.
 */
async function waitForDetachment(client: KubeClient, node: string, options: DrainOptions): Promise<void> {
  const { timeoutSeconds = defaultTimeoutSeconds, signal = new AbortController().signal } = options;
  const deadline = Date.now() + timeoutSeconds * 1000;
  let lastLine = "";
  for (;;) {
    throwIfAborted(signal, `drain node "${node}"`);
    const volumes = await volumesToDetach(client, node, signal);
    if (volumes.length === 0) return;
    const isLate = Date.now() >= deadline;
    const state = isLate ? "continuing with volumes still attached" : "waiting for volumes to be detached";
    const line = `draining: ${state}: ${volumes.join(", ")}`;
    if (line !== lastLine) options.onProgress?.(line);
    lastLine = line;
    if (isLate) return;
    await pause(options.retryMs ?? longestPauseMs, signal);
  }
}

interface Eviction extends DrainOptions {
  readonly stays: (pod: Pod) => boolean;
  readonly budgets: readonly PodDisruptionBudget[];
}

async function evictAll(client: KubeClient, node: string, options: Eviction): Promise<void> {
  const { timeoutSeconds = defaultTimeoutSeconds, signal } = options;
  const deadline = Date.now() + timeoutSeconds * 1000;
  let lastLine = "";
  for (let pauseMs = 100; ; pauseMs *= 2) {
    throwIfAborted(signal, `drain node "${node}"`);
    const pods = await remainingPods(client, node, options);
    if (pods.length === 0) return;
    const isLate = Date.now() >= deadline;
    const waits = await evictPods(client, pods, { ...options, isLate });
    const line = [`draining: ${countOf(pods)} left to evict`, ...waits.slice(0, 1)].join("; ");
    if (line !== lastLine) options.onProgress?.(line);
    lastLine = line;
    const graceMs = options.force === true ? longestGraceMs(pods) : 0;
    const isOver = Date.now() > deadline + graceMs;
    if ((isLate || isOver) && options.bestEffort === true) return;
    if (isOver) throw drainTimeoutError(node, pods, waits);
    const nextMs = Math.min(pauseMs, options.retryMs ?? longestPauseMs);
    await pause(nextMs, signal);
  }
}

async function remainingPods(client: KubeClient, node: string, options: Eviction): Promise<readonly Pod[]> {
  await options.beforeEvictions?.();
  return (await podsToEvict(client, node, options.signal)).filter((pod) => !options.stays(pod));
}

/** A forced drain deletes the remaining pods at the timeout, and then waits for their termination grace period. */
function longestGraceMs(pods: readonly Pod[]): number {
  const seconds = pods.map(({ metadata }) => metadata.deletionGracePeriodSeconds ?? 0);
  return (Math.max(0, ...seconds) + 30) * 1000;
}

/** Starts evicting the pods, and returns the reasons why some are still there. */
async function evictPods(
  client: KubeClient,
  pods: readonly Pod[],
  options: Eviction & { readonly isLate: boolean },
): Promise<readonly string[]> {
  const reasons = await Promise.all(pods.map((pod) => evictOrDelete(client, pod, options)));
  return reasons.filter((reason) => reason !== undefined);
}

/** Evicts or deletes a pod unless it is already terminating, and returns the reason if it is still there. */
async function evictOrDelete(
  client: KubeClient,
  pod: Pod,
  { budgets, force, isLate, signal }: Eviction & { readonly isLate: boolean },
): Promise<string | undefined> {
  const { deletionTimestamp, deletionGracePeriodSeconds } = pod.metadata;
  if (deletionTimestamp !== undefined) {
    const seconds =
      deletionGracePeriodSeconds === undefined
        ? ""
        : ` (grace period ${String(deletionGracePeriodSeconds)} s)`;
    return `${podName(pod)} is terminating${seconds}`;
  }
  // With `force`, deleting the pod bypasses its PodDisruptionBudget.
  if (force === true && (isLate || isPermanentlyBlocked(pod, budgets))) return deletePod(client, pod, signal);
  return evict(client, pod, signal);
}

/** Requests one eviction, and returns the reason if it is refused for now. */
async function evict(client: KubeClient, pod: Pod, signal?: AbortSignal): Promise<string | undefined> {
  const { name, namespace, uid } = pod.metadata;
  const body = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name, namespace } };
  try {
    await new KubeApi(client, signal).create(
      Pod,
      { ...body, deleteOptions: { preconditions: { uid } } },
      // The UID precondition protects a new pod of the same name.
      { subresource: "eviction", isRepeatable: true },
    );
    return undefined;
  } catch (error) {
    if (isGone(error)) return undefined;
    if (error instanceof KubeError && error.failure === "terminating")
      return `${podName(pod)} is being deleted with its namespace`;
    if (error instanceof KubeError && error.status === 429) {
      const budgets = error.causes.map(({ message }) => message).join(", ");
      const state = error.causes.length > 0 ? "is blocked by a PodDisruptionBudget" : "cannot be evicted yet";
      return `${podName(pod)} ${state} (${budgets || error.serverMessage})`;
    }
    throw error;
  }
}

async function deletePod(client: KubeClient, pod: Pod, signal?: AbortSignal): Promise<undefined> {
  await new KubeApi(client, signal).deleteByUid(Pod, pod);
  return undefined;
}

/** 409 means that the UID precondition failed: another pod has the name now, so this one is gone. */
function isGone(error: unknown): boolean {
  return hasStatus(error, 404) || hasStatus(error, 409);
}

function drainTimeoutError(node: string, pods: readonly Pod[], waits: readonly string[]): KeelsonError {
  const why = waits.length > 0 ? `; ${waits.join("; ")}` : "";
  const blocked = pods.find(({ metadata }) => metadata.deletionTimestamp === undefined);
  const bypass = blocked ? `, or ${bypassAdvice(blocked)}` : "";
  return new KeelsonError(
    "KEELSON_TIMEOUT",
    `Cannot drain node "${node}": timed out waiting for these pods to be evicted: ${pods.map(podName).join(", ")}${why}`,
    {
      fix: `Check their PodDisruptionBudgets and finalizers with \`kubectl describe\`, or raise drain.timeoutSeconds${bypass}. Then run the same command again`,
    },
  );
}

function countOf({ length }: readonly Pod[]): string {
  return `${String(length)} ${length === 1 ? "pod" : "pods"}`;
}

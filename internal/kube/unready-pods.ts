import { shorten } from "../validation/shorten.ts";
import { KubeApi } from "./api.ts";
import type { BorrowedClient } from "./client.ts";
import { timeOfEvent } from "./model/event-time.ts";
import { Event, Pod } from "./model/kinds.ts";
import { isConditionTrue } from "./model/readiness-conditions.ts";
import type { ContainerStatus, Probe } from "./model/types/pods.ts";

/** A pod that is not ready. */
export interface UnreadyPod {
  readonly name: string;
  /** @default - it is not scheduled */
  readonly node?: string;
  /** `namespace/name` of the claims that it mounts. @default - none */
  readonly claims?: readonly string[];
  /** The container that is the cause, if one has been started. */
  readonly container?: string;
  /** Whether that container crashed and waits for its next start. */
  readonly isCrashLooping: boolean;
  /** Whether that container has run and is stopped, so that its log shows why. @default false */
  readonly hasExited?: true;
  /** `pod kube-system/canal-x2 on node w1: container flannel is not ready (Readiness probe failed: …)`. */
  readonly description: string;
}

/** Which pods are examined. */
export interface PodScope {
  /** @default "kube-system" */
  readonly namespace?: string;
  /** @default - all nodes */
  readonly node?: string;
  /** @default - all pods */
  readonly labelSelector?: string;
  /** Whether they are one workload's, whose earlier revisions are left out while the newest has such a pod. @default false */
  readonly isOneWorkload?: boolean;
  readonly signal?: AbortSignal | undefined;
}

/** The pods that are not ready, each with its node, its container and the failing probe. */
export async function unreadyPods(
  client: BorrowedClient,
  { namespace = "kube-system", node, labelSelector, isOneWorkload = false, signal }: PodScope,
): Promise<readonly UnreadyPod[]> {
  const api = new KubeApi(client, signal);
  const fields = node === undefined ? undefined : { "spec.nodeName": node };
  const all = await api.list(Pod, { namespace, fields, labels: labelSelector });
  const unready = all.filter((pod) => isUnready(pod) && !isLeftByShutdown(pod));
  const newest = isOneWorkload ? ofNewestRevision(all).filter((pod) => unready.includes(pod)) : [];
  const pods = newest.some((pod) => !isEvicted(pod)) ? newest : unready;
  if (pods.length === 0) return [];
  const warnings = oldestFirst(await api.list(Event, { namespace, fields: { type: "Warning" } }));
  const found = pods.map((pod) => ({ ...explain(pod, namespace, warnings), ...needsOf(pod, namespace) }));
  // Pods with a failing container come first. A pending pod is more often an effect than the cause.
  // An evicted pod comes last, because it stays long after its node has recovered.
  const evicted = new Set(pods.filter(isEvicted).map(({ metadata }) => metadata.name));
  const rank = ({ name, container }: UnreadyPod): number => (evicted.has(name) ? 2 : Number(!container));
  return found.toSorted((left, right) => rank(left) - rank(right));
}

/** The pods with the same template as the one that was created last. */
function ofNewestRevision(pods: readonly Pod[]): readonly Pod[] {
  const createdAt = ({ metadata }: Pod): string => metadata.creationTimestamp ?? "";
  const revisionOf = ({ metadata: { labels = {} } }: Pod): string | undefined =>
    labels["pod-template-hash"] ?? labels["controller-revision-hash"];
  const last = pods.toSorted((left, right) => createdAt(left).localeCompare(createdAt(right))).at(-1);
  return last ? pods.filter((pod) => revisionOf(pod) === revisionOf(last)) : [];
}

/** Whether the kubelet has evicted a pod. Its object stays until it is garbage collected. */
export function isEvicted({ status }: Pod): boolean {
  return status?.reason === "Evicted";
}

/** Descriptions for a message of one line: a large cluster may have hundreds of such pods. */
export function describePods(pods: readonly UnreadyPod[]): readonly string[] {
  const more = pods.length - maxPodsShown;
  const shown = pods.slice(0, maxPodsShown).map(({ description }) => description);
  return more > 0 ? [...shown, `${String(more)} more pods are not ready`] : shown;
}

const maxPodsShown = 5;

/** Whether a pod has neither become ready nor completed. */
export function isUnready(pod: Pod): boolean {
  return pod.status?.phase !== "Succeeded" && !isConditionTrue(pod, "Ready");
}

/** The newest warning about the objects that these fields of `involvedObject` select. */
export async function lastWarningEvent(
  api: KubeApi,
  fields: Readonly<Record<string, string>>,
  namespace?: string,
): Promise<Event | undefined> {
  const selection = { fields: { ...fields, type: "Warning" }, ...(namespace !== undefined && { namespace }) };
  return oldestFirst(await api.list(Event, selection)).at(-1);
}

/** The message of `lastWarningEvent`. */
export async function lastWarning(...args: Parameters<typeof lastWarningEvent>): Promise<string | undefined> {
  return (await lastWarningEvent(...args))?.message;
}

/** Events in the order in which they last occurred. */
export function oldestFirst(events: readonly Event[]): readonly Event[] {
  return events.toSorted((left, right) => timeOfEvent(left).localeCompare(timeOfEvent(right)));
}

/**
 * A kubelet stops its pods when its node shuts down, and rejects new ones. Their controllers replace them, but the objects
 * stay until they are garbage collected. A static pod is not replaced: the same one has to start again.
 */
export function isLeftByShutdown({ metadata, status }: Pod): boolean {
  const isStatic = metadata.annotations?.["kubernetes.io/config.mirror"] !== undefined;
  return (
    !isStatic && status?.phase === "Failed" && ["Terminated", "NodeShutdown"].includes(status.reason ?? "")
  );
}

function explain(pod: Pod, namespace: string, warnings: readonly Event[]): UnreadyPod {
  const { metadata, spec = {}, status = {} } = pod;
  const { name, uid } = metadata;
  const own = warnings.filter(({ involvedObject }) => involvedObject.uid === uid);
  const place = `pod ${namespace}/${name} ${spec.nodeName === undefined ? "(not scheduled)" : `on node ${spec.nodeName}`}`;
  const cause = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].find(isCause);
  if (cause === undefined) {
    const state = status.phase === "Running" ? "it is not ready" : "it has not started";
    const why = detail(own.at(-1)?.message) + claimWarning(pod, warnings);
    return { name, isCrashLooping: false, description: `${place}: ${state}${why}` };
  }
  return {
    name,
    container: cause.name,
    isCrashLooping: cause.state?.waiting?.reason === "CrashLoopBackOff",
    ...(hasExited(cause) && { hasExited: true }),
    description: `${place}: container ${cause.name} ${stateOf(pod, cause, own)}`,
  };
}

/** The scheduler says only that a claim is unbound. The claim's own warning says why. */
function claimWarning({ spec = {} }: Pod, warnings: readonly Event[]): string {
  if (spec.nodeName !== undefined) return "";
  const claims = (spec.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) => claim?.claimName ?? []);
  const last = warnings.findLast(
    ({ involvedObject: { kind, name } }) => kind === "PersistentVolumeClaim" && claims.includes(name),
  );
  return last ? `; its claim ${last.involvedObject.name} has a warning${detail(last.message)}` : "";
}

function needsOf({ spec = {} }: Pod, namespace: string): Pick<UnreadyPod, "node" | "claims"> {
  const claims = (spec.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) =>
    claim ? [`${namespace}/${claim.claimName}`] : [],
  );
  return {
    ...(spec.nodeName !== undefined && { node: spec.nodeName }),
    ...(claims.length > 0 && { claims }),
  };
}

function hasExited({ state = {}, lastState = {} }: ContainerStatus): boolean {
  return (state.waiting ? lastState : state).terminated !== undefined;
}

/** Whether a container keeps its pod from being ready, rather than waiting for another one. */
export function isCause({ ready, state = {} }: ContainerStatus): boolean {
  return ready !== true && !waitsForOthers.has(state.waiting?.reason ?? state.terminated?.reason ?? "");
}

const waitsForOthers = new Set(["PodInitializing", "ContainerCreating", "Completed"]);

function stateOf(pod: Pod, status: ContainerStatus, warnings: readonly Event[]): string {
  const { waiting, terminated } = status.state ?? {};
  const ending = endOf((terminated ?? status.lastState?.terminated)?.message);
  if (waiting)
    return `is in ${waiting.reason ?? "state Waiting"}${lastExit(status)}${detail(waiting.message)}${ending}`;
  if (terminated) return `has exited${detail(terminated.reason)}${ending}${restartsOf(status)}`;
  const last = warnings.findLast(({ involvedObject }) =>
    involvedObject.fieldPath?.endsWith(`{${status.name}}`),
  );
  return `${failingProbe(pod, status)}${detail(last?.message)}${restartsOf(status)}`;
}

/** Between two back-offs, a container that keeps crashing looks like one that is slow to start. */
function restartsOf({ restartCount = 0, lastState }: ContainerStatus): string {
  const { exitCode, reason = "Error" } = lastState?.terminated ?? {};
  if (exitCode === undefined) return "";
  const times = restartCount === 1 ? "once" : `${String(restartCount)} times`;
  const cause = reason === "Error" ? "" : ` (${reason})`;
  return `; it has restarted ${times}, last after exit code ${String(exitCode)}${cause}`;
}

/** "Error" is the reason of every exit that the runtime knows nothing more about. */
function lastExit({ lastState }: ContainerStatus): string {
  const reason = lastState?.terminated?.reason ?? "Error";
  return reason === "Error" ? "" : ` after ${reason}`;
}

/** A termination message can be the end of a log, whose last lines have the cause. */
function endOf(message: string | undefined): string {
  const lines = message?.trim().split(/\s*\n\s*/) ?? [];
  return message ? `: ${shorten(lines.slice(-2).join(" "), 400)}` : "";
}

/** Says which probe a running container has not passed. */
export function failingProbe({ spec }: Pod, { name, started }: ContainerStatus): string {
  const { startupProbe, readinessProbe } = spec?.containers?.find((each) => each.name === name) ?? {};
  if (started === false && startupProbe)
    return `has not passed its startup probe ${describeProbe(startupProbe)}`;
  return readinessProbe
    ? `has not passed its readiness probe ${describeProbe(readinessProbe)}`
    : "is not ready";
}

function describeProbe({ httpGet, tcpSocket, exec }: Probe): string {
  if (httpGet) return `GET :${String(httpGet.port)}${httpGet.path ?? "/"}`;
  return tcpSocket ? `TCP :${String(tcpSocket.port)}` : `"${exec?.command.join(" ") ?? "gRPC"}"`;
}

function detail(message: string | undefined): string {
  return message === undefined ? "" : ` (${shorten(message.replaceAll(/\s+/g, " ").trim(), 320)})`;
}

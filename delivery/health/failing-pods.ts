import { ifForbidden } from "../../internal/kube/errors.ts";
import { text, valueAt } from "../../internal/kube/model/fields.ts";
import { isJob } from "../../internal/kube/model/job.ts";
import { Event, Pod, ReplicaSet } from "../../internal/kube/model/kinds.ts";
import { requirementsOf, selects } from "../../internal/kube/model/label-selector.ts";
import { kindOf } from "../../internal/kube/model/object-id.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { podTemplateAt } from "../../internal/kube/model/pod-template.ts";
import { rolloutOf } from "../../internal/kube/model/readiness-rollout.ts";
import { isEvicted, isLeftByShutdown, isUnready, oldestFirst } from "../../internal/kube/unready-pods.ts";
import type { Session } from "../api/session.ts";
import { findAllLive } from "../inventory/live-state.ts";
import { causeOf, type Crash, crashOf, type PodCause } from "./pod-cause.ts";
import { isOwnedBy } from "./pods.ts";

/** The pod that best shows why a workload is not ready. */
export interface FailingPod {
  readonly workload: KubeObject;
  readonly pod: Pod;
  readonly cause: PodCause;
  readonly crash: Crash | undefined;
  /** Whether the pod is known to have the workload's latest template. */
  readonly isNew: boolean;
}

/** Finds one unready pod of each of these objects that has any. Pods of an earlier template count only if they hold up the rollout. */
export async function readFailingPods(
  session: Session,
  objects: readonly KubeObject[],
): Promise<readonly FailingPod[]> {
  const workloads = objects.filter(
    (each) => each.kind === "Pod" || requirementsOf(selectorOf(each)).length > 0,
  );
  const found: FailingPod[] = [];
  for (const [namespace, own] of Map.groupBy(workloads, ({ metadata }) => metadata.namespace))
    if (namespace !== undefined) found.push(...(await readNamespace(session, namespace, own)));
  return found.toSorted((left, right) => rankOf(right.pod) - rankOf(left.pod));
}

/** One line that starts with the cause, because terminals cut its end. */
export function describeFailingPod(
  { workload, pod, cause, crash }: FailingPod,
  mask: Session["mask"],
): string {
  const restarts = crash?.restarts ?? 0;
  const place = [
    `pod ${pod.metadata.name}${pod.spec?.nodeName === undefined ? "" : ` on node ${pod.spec.nodeName}`}`,
    ...(restarts > 0 ? [`${restarts} ${restarts === 1 ? "restart" : "restarts"}`] : []),
  ];
  const detail = oneLine(mask(cause.detail ?? ""));
  const summary = `${oneLine(mask(cause.summary))} (${place.join(", ")})`;
  return `${oneLine(cause.reason)} in ${nameOf(workload)}: ${summary}${detail && `: ${detail}`}`;
}

async function readNamespace(
  session: Session,
  namespace: string,
  workloads: readonly KubeObject[],
): Promise<readonly FailingPod[]> {
  const { api } = session;
  const unready = (await api.list(Pod, { namespace })).filter(
    (pod) => isUnready(pod) && !isLeftByShutdown(pod) && pod.metadata.deletionTimestamp === undefined,
  );
  const affected = workloads.filter((workload) => unready.some((pod) => mayBelong(pod, workload)));
  if (affected.length === 0) return [];
  const [live, events, replicaSets] = await Promise.all([
    findAllLive(session, affected),
    api.list(Event, { namespace, fields: { type: "Warning" } }).catch(ifForbidden([])),
    affected.some(isDeployment) ? api.list(ReplicaSet, { namespace }).catch(ifForbidden([])) : [],
  ]);
  return live.flatMap((workload) => {
    const [worst] = unready
      .filter((pod) => mayBelong(pod, workload))
      .map((pod) => ({ pod, version: versionOf(pod, workload, replicaSets) }))
      .filter(({ version }) => version !== "other")
      .sort(
        (left, right) => rankOf(right.pod) - rankOf(left.pod) || createdAt(right.pod) - createdAt(left.pod),
      );
    if (worst === undefined) return [];
    const { pod, version } = worst;
    const own = oldestFirst(events.filter(({ involvedObject }) => involvedObject.uid === pod.metadata.uid));
    return [{ workload, pod, cause: causeOf(pod, own), crash: crashOf(pod), isNew: version === "latest" }];
  });
}

function mayBelong(pod: Pod, workload: KubeObject): boolean {
  return workload.kind === "Pod"
    ? pod.metadata.name === workload.metadata.name
    : selects(selectorOf(workload), pod.metadata.labels);
}

function selectorOf(workload: KubeObject): unknown {
  if (isJob(workload)) return { matchLabels: { "batch.kubernetes.io/job-name": workload.metadata.name } };
  // A StatefulSet's rollout can be held up by a pod of an earlier template, which may have other labels.
  if (workload.kind === "StatefulSet") return valueAt(workload, "spec.selector");
  return { matchLabels: podTemplateAt(workload, ["spec", "template"]).labels };
}

/** Whose template a pod has. A fix must not be blamed for the crashes of the pods that it replaces. */
type Version = "latest" | "other" | "unknown";

function versionOf(pod: Pod, workload: KubeObject, replicaSets: readonly ReplicaSet[]): Version {
  if ((pod.metadata.ownerReferences ?? []).length === 0) return "unknown";
  if (isDeployment(workload)) return versionInDeployment(pod, workload, replicaSets);
  if (!isOwnedBy(pod, workload)) return isJob(workload) ? "other" : "unknown";
  return hasLatestLabel(pod, workload) ? "latest" : "unknown";
}

function versionInDeployment(pod: Pod, deployment: KubeObject, replicaSets: readonly ReplicaSet[]): Version {
  if (replicaSets.length === 0) return "unknown";
  const latest = replicaSets.find(
    (each) => isOwnedBy(each, deployment) && revisionOf(each) === revisionOf(deployment),
  );
  return latest && isOwnedBy(pod, latest) && rolloutOf(deployment).isObserved ? "latest" : "other";
}

function hasLatestLabel({ metadata: { labels = {} } }: Pod, workload: KubeObject): boolean {
  const generation = workload.metadata.annotations?.["deprecated.daemonset.template.generation"];
  const isLatest =
    generation === undefined
      ? labels["controller-revision-hash"] === text(workload, "status.updateRevision")
      : labels["pod-template-generation"] === generation;
  return isLatest && rolloutOf(workload).isObserved;
}

function isDeployment(object: KubeObject): boolean {
  return kindOf(object) === "apps/Deployment";
}

function revisionOf({ metadata }: KubeObject): string | undefined {
  return metadata.annotations?.["deployment.kubernetes.io/revision"];
}

/** A pending pod is more often an effect than the cause, and an evicted one stays long after its node has recovered. */
function rankOf(pod: Pod): number {
  if (isEvicted(pod)) return -1;
  const crash = crashOf(pod);
  return crash === undefined ? Number(pod.status?.containerStatuses !== undefined) : 2 + crash.restarts;
}

function createdAt({ metadata }: Pod): number {
  return Date.parse(metadata.creationTimestamp ?? "") || 0;
}

function oneLine(message: string): string {
  return message.replaceAll(/\s+/gu, " ").trim().slice(0, 240);
}

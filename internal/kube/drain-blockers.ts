import { KubeApi } from "./api.ts";
import { PersistentVolume, type Pod, PodDisruptionBudget } from "./model/kinds.ts";
import { selects } from "./model/label-selector.ts";
import { type Problem, ProblemsError } from "../errors.ts";
import type { BorrowedClient } from "./client.ts";
import { etcdMembersOf, moveMemberAdvice } from "./hosted-etcd.ts";
import { isPath } from "./local-volumes.ts";
import type { OwnerReference } from "./model/object.ts";
import { isConditionTrue } from "./model/readiness-conditions.ts";
import { controllerOf, podName, podsToEvict } from "./pods-to-evict.ts";

/** Controls how pods are evicted when a node is drained. */
export interface DrainPolicy {
  /** How long to wait for pods to be evicted, in seconds. @default 300 */
  readonly timeoutSeconds?: number;
  /**
   * Whether to delete pods that have no controller and pods whose PodDisruptionBudget never allows an eviction, and to
   * remove a node even though its local volumes are lost with it.
   * @default false
   */
  readonly force?: boolean;
  /** Whether to evict pods that use `emptyDir` volumes, whose data is then lost. @default true */
  readonly deleteEmptyDir?: boolean;
  /** Whether a node stays cordoned after a failed drain or upgrade, until a later run succeeds. @default false */
  readonly keepCordoned?: boolean;
}

/** A policy, and why the node is drained. */
export interface DrainSettings extends DrainPolicy {
  /** Whether the node is uncordoned afterwards, so that pods with local volumes can wait for it. @default false */
  readonly comesBack?: boolean;
  /** The names of the local volumes whose pods can wait for a node that is reset and joins again. @default [] */
  readonly keptVolumes?: readonly string[] | undefined;
  /** For a check ahead of a drain: whether budgets only cause a warning, because the run may relax them. @default false */
  readonly defersBudgets?: boolean;
  /** Selects pods that are not evicted. @default - none */
  readonly stays?: (pod: Pod) => boolean;
}

/** The objects that the preflight check of a drain needs. */
export interface DrainFacts {
  /** The pods to evict. */
  readonly pods: readonly Pod[];
  /** The pods that stay because they can neither run elsewhere nor be evicted. @default [] */
  readonly pinned?: readonly Pod[];
  readonly budgets: readonly PodDisruptionBudget[];
  readonly volumes: readonly PersistentVolume[];
}

/** Reads what a node's drain depends on; volumes only if one of its pods claims any. */
export async function readDrainFacts(
  client: BorrowedClient,
  node: string,
  { stays, comesBack, force, keptVolumes = [] }: DrainSettings,
  signal?: AbortSignal,
): Promise<DrainFacts> {
  const pods = (await podsToEvict(client, node, signal)).filter((pod) => stays?.(pod) !== true);
  const api = new KubeApi(client, signal);
  const hasClaims = pods.some((pod) => claimsOf(pod).length > 0);
  const [budgets, all] = await Promise.all([
    pods.length === 0 ? [] : api.list(PodDisruptionBudget),
    hasClaims ? api.list(PersistentVolume) : [],
  ]);
  const volumes = all.filter(({ metadata }) => !keptVolumes.includes(metadata.name));
  const pinned = comesBack === true && force !== true ? pinnedPods({ pods, budgets, volumes }) : [];
  return { pods: pods.filter((pod) => !pinned.includes(pod)), pinned, budgets, volumes };
}

/**
 * The pods with local volumes that their budget holds on the node: an only replica, or more pods than it can spare. The
 * first of those to be evicted could not start elsewhere, so the budget would never release the last.
 */
function pinnedPods({ pods, budgets, volumes }: DrainFacts): readonly Pod[] {
  const immovable = pods.filter((pod) => localVolumeReasons(pod, volumes).length > 0);
  const isOnlyReplica = (pod: Pod): boolean =>
    budgets.every((budget) => !covers(budget, pod) || budget.status?.expectedPods === 1);
  // An operator moves pods between its budgets, as in a switchover, so they count as one.
  const groups = Map.groupBy(budgets.filter(isCurrent), (budget) => operatorOf(budget)?.uid ?? budget);
  const crowded = [...groups.values()].flatMap((group) => {
    // Members of a hosted etcd must never restart together.
    const own = immovable.filter(
      (pod) => etcdMembersOf(pod) === undefined && group.some((each) => covers(each, pod)),
    );
    const spare = sparePods(group);
    return spare > 0 && own.length > spare ? own : [];
  });
  return immovable.filter(
    (pod) => crowded.includes(pod) || (isOnlyReplica(pod) && isPermanentlyBlocked(pod, budgets)),
  );
}

/** How many pods the budgets let go at full health. An operator is expected to release at least one. */
function sparePods(budgets: readonly PodDisruptionBudget[]): number {
  const counts = budgets.map(({ status: { expectedPods = 0, desiredHealthy = 0 } = {} }) =>
    Math.max(0, expectedPods - desiredHealthy),
  );
  const total = counts.reduce((sum, count) => sum + count, 0);
  return budgets.some(operatorOf) ? Math.max(1, total) : total;
}

/**
 * Rejects a drain that could never finish.
 *
 * @throws ProblemsError with every pod that cannot be evicted
 */
export function refuseBlockedDrain(node: string, facts: DrainFacts, policy: DrainSettings): void {
  const blockers = drainBlockers(facts, policy);
  if (blockers.length > 0) throw new ProblemsError(`drain node "${node}"`, blockers);
}

/**
 * Lists every pod that cannot be evicted however long the drain waits: pods that no controller would recreate, pods
 * whose PodDisruptionBudget allows no disruption even at full health, and pods with data on the node. Pure.
 */
export function drainBlockers(
  facts: DrainFacts,
  { force, deleteEmptyDir = true, comesBack = false, defersBudgets = false }: DrainSettings = {},
): readonly Problem[] {
  const beforeRemoval = comesBack ? "" : " and run `pulumi up` once before you remove the host";
  const forceFix = `or set drain.force on the host's pool or control plane${beforeRemoval}`;
  return facts.pods.flatMap((pod): readonly Problem[] => {
    if (pod.metadata.deletionTimestamp !== undefined) return [];
    const reasons = [
      ...(force === true
        ? []
        : [
            ...unmanagedPodReasons(pod),
            ...localVolumeReasons(pod, comesBack ? [] : facts.volumes),
            ...budgetReasons(pod, defersBudgets ? [] : facts.budgets),
          ]),
      // The state of an earlier release can hold the string "false".
      ...(deleteEmptyDir && String(deleteEmptyDir) !== "false" ? [] : emptyDirReasons(pod)),
    ];
    return reasons.map(([message, fix, override]) => ({
      code: "KEELSON_DRAIN_BLOCKED",
      where: `pod ${podName(pod)}`,
      message,
      fix: override === "force" ? `${fix}, ${forceFix}` : fix,
    }));
  });
}

/** Warns of the pods that stay on the node, of outages of hosted clusters, and of the pods whose eviction waits for an operator or a budget. Pure. */
export function drainWarnings(
  facts: DrainFacts,
  { defersBudgets, force }: DrainSettings = {},
): readonly string[] {
  const staying = (facts.pinned ?? []).map(
    (pod) =>
      `pod ${podName(pod)} is not evicted: it has a local volume, and its PodDisruptionBudget cannot spare the pods of this node. It stays on the node, and is unavailable while it restarts there`,
  );
  const deferred = defersBudgets === true && force !== true ? budgetWarnings(facts) : [];
  return [...staying, ...deferred, ...loneMemberWarnings(facts), ...operatorWarnings(facts)];
}

/** How to get a pod off its node by hand. Editing its budget would not last, because `pulumi up` repairs that drift. Pure. */
export function bypassAdvice({ metadata: { namespace, name }, spec }: Pod): string {
  const node = spec?.nodeName ?? "";
  return `accept the disruption with \`kubectl cordon ${node} && kubectl delete pod --namespace ${namespace} ${name}\` (uncordon the node after its drain if it stays)`;
}

function budgetWarnings({ pods, budgets }: DrainFacts): readonly string[] {
  return pods.flatMap((pod) =>
    budgetReasons(pod, budgets).map(
      ([message, fix]) =>
        `pod ${podName(pod)} ${message}. Unless this run changes that, it will fail at the drain. ${fix}`,
    ),
  );
}

function loneMemberWarnings({ pods, volumes }: DrainFacts): readonly string[] {
  return pods
    .filter((pod) => etcdMembersOf(pod) === 1)
    .map((pod) => {
      const until =
        localVolumeReasons(pod, volumes).length > 0 ? "this node is back" : "the pod runs on another node";
      return `pod ${podName(pod)} is the only etcd member of a hosted cluster, whose API is unavailable until ${until}. Its apps keep running. With controlPlane.etcd.members: 3 it would stay available`;
    });
}

/** An operator may or may not release its pod once the node is cordoned. */
function operatorWarnings({ pods, budgets }: DrainFacts): readonly string[] {
  return pods.flatMap((pod) =>
    budgets.flatMap((budget) => {
      const owner = operatorOf(budget);
      if (owner === undefined || !covers(budget, pod) || !neverAllowsEviction(budget, pod)) return [];
      return `PodDisruptionBudget "${budget.metadata.name}" of ${owner.kind} "${owner.name}" allows no eviction of pod ${podName(pod)}. keelson cordons the node and waits up to drain.timeoutSeconds for the operator to release the pod; a database needs a second instance to switch over to`;
    }),
  );
}

/** Whether no eviction of the pod can succeed, now or later. */
export function isPermanentlyBlocked(pod: Pod, budgets: readonly PodDisruptionBudget[]): boolean {
  return budgetReasons(pod, budgets).length > 0;
}

/** `override` is set if `drain.force` is a sensible alternative to the fix. */
type Reason = readonly [message: string, fix: string, override?: "force"];

function unmanagedPodReasons(pod: Pod): readonly Reason[] {
  if (controllerOf(pod) !== undefined) return [];
  return [["has no controller, so it would not be recreated on another node", "Delete the pod", "force"]];
}

function emptyDirReasons({ spec }: Pod): readonly Reason[] {
  const names = (spec?.volumes ?? []).flatMap(({ name, emptyDir }) => (emptyDir ? [`"${name}"`] : []));
  if (names.length === 0) return [];
  return [
    [
      `would lose the data in emptyDir volume ${names.join(", ")}`,
      "Save the data and delete the pod, or set drain.deleteEmptyDir to true",
    ],
  ];
}

function localVolumeReasons(pod: Pod, volumes: readonly PersistentVolume[]): readonly Reason[] {
  const claims = claimsOf(pod);
  return volumes.filter(isPath).flatMap(({ metadata, spec = {} }): readonly Reason[] => {
    const { namespace, name = "" } = spec.claimRef ?? {};
    if (namespace !== pod.metadata.namespace || !claims.includes(name)) return [];
    const message = `stores its data on this host in PersistentVolume "${metadata.name}", so it cannot run on another node`;
    const members = etcdMembersOf(pod);
    if (members !== undefined)
      return [[message, moveMemberAdvice(members, pod.spec?.nodeName ?? "", `${namespace}/${name}`)]];
    return [[message, `Move the data and delete PersistentVolumeClaim "${name}"`, "force"]];
  });
}

function budgetReasons(pod: Pod, budgets: readonly PodDisruptionBudget[]): readonly Reason[] {
  const own = budgets.filter((budget) => covers(budget, pod));
  const names = own.map(({ metadata }) => `"${metadata.name}"`).join(", ");
  if (own.length > 1) {
    return [
      [
        `matches several PodDisruptionBudgets (${names}), and Kubernetes refuses to evict such a pod`,
        `Delete all but one of them, or ${bypassAdvice(pod)}`,
        "force",
      ],
    ];
  }
  return own
    .filter((budget) => neverAllowsEviction(budget, pod) && operatorOf(budget) === undefined)
    .map(({ status = {} }) => {
      const required = String(status.desiredHealthy ?? 0);
      const expected = String(status.expectedPods ?? 0);
      const message = `is protected by PodDisruptionBudget ${names}, which requires ${required} of ${expected} pods to be healthy and so never allows an eviction`;
      return [
        message,
        `Add a replica, relax the PodDisruptionBudget (for a control-plane host, in a run of its own), or ${bypassAdvice(pod)}`,
        "force",
      ];
    });
}

/** The custom resource that owns a budget. Groups of custom resources have a dot; `apps` and `batch` have none. */
function operatorOf({ metadata }: PodDisruptionBudget): OwnerReference | undefined {
  return metadata.ownerReferences?.find(({ apiVersion }) => /\..*\//.test(apiVersion));
}

function covers({ metadata, spec }: PodDisruptionBudget, pod: Pod): boolean {
  return metadata.namespace === pod.metadata.namespace && selects(spec?.selector, pod.metadata.labels);
}

/** An outdated status proves nothing. */
function isCurrent({ metadata, status }: PodDisruptionBudget): boolean {
  return status?.observedGeneration === metadata.generation;
}

/** Whether the budget requires every one of its pods, so that waiting cannot help. */
function neverAllowsEviction(budget: PodDisruptionBudget, pod: Pod): boolean {
  const { status = {} } = budget;
  if (!isCurrent(budget) || status.disruptionsAllowed !== 0) return false;
  if (!isConditionTrue(pod, "Ready") && allowsUnhealthyEviction(budget)) return false;
  return (status.expectedPods ?? 0) <= (status.desiredHealthy ?? 0);
}

function allowsUnhealthyEviction({
  spec,
  status: { currentHealthy = 0, desiredHealthy = 0 } = {},
}: PodDisruptionBudget): boolean {
  const isMet = desiredHealthy > 0 && currentHealthy >= desiredHealthy;
  return isMet || spec?.unhealthyPodEvictionPolicy === "AlwaysAllow";
}

function claimsOf({ spec }: Pod): readonly string[] {
  return (spec?.volumes ?? []).flatMap(({ persistentVolumeClaim: claim }) =>
    claim ? [claim.claimName] : [],
  );
}

import type { Cluster } from "../../../clusters/cluster.ts";
import { throwIfAborted } from "../../../internal/errors.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { nameOf } from "../../../internal/kube/model/object.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { ResourcePaths } from "../../../internal/kube/resource-paths.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { openClient, updateRetries } from "../../core/api/cluster-api.ts";
import type {
  ApplyClusterServices,
  Operation,
  PendingWork,
  ReachableHost,
} from "../../core/host/operation.ts";
import { joinsOf } from "../../nodes/drain/joins.ts";
import { listPending } from "../../phases/plan/pending.ts";
import { withProxyMode } from "../proxy-mode/cluster-mode.ts";
import { isSystemObject, withManagedMetadata } from "./drift.ts";
import {
  hasReachableNode,
  type IsLeftOut,
  lostNodes,
  lostOrDeferred,
  unreadyWorkloads,
  diagnoseWorkloads,
  restartCrashed,
} from "./readiness.ts";
import { checkImageOverrides } from "./image-check.ts";
import { clusterServicesOf } from "./index.ts";
import { withActiveEndpoint } from "./kubeadm-config-maps.ts";
import { installNodePolicies, reconcileNodePolicies } from "./node-policies.ts";
import type { ClusterService } from "./object.ts";
import { previewOidcBindings, reconcileOidcBindings } from "./oidc-bindings.ts";
import { RolloutBudget } from "./rollout-budget.ts";
import { compare, type ObjectState, readLive } from "./states.ts";
import { previewTokenApproval, removeTokenApproval } from "./token-approval.ts";

type Request = Parameters<ApplyClusterServices>[1];

/** Applies the policies for nodes, the CNI, kube-proxy and CoreDNS, and waits until they are ready on the existing nodes. */
export const applyClusterServices: ApplyClusterServices = async (operation, request) => {
  const { cluster, access } = request;
  if (access.kubeconfig === "") {
    operation.onIntent({ host: cluster.name, what: installNodePolicies });
    for (const { title, obsolete } of await servicesOf(operation, cluster)) {
      if (obsolete === undefined) operation.onIntent({ host: cluster.name, what: `install ${title}` });
    }
    previewOidcBindings(operation, cluster);
    previewTokenApproval(operation, request);
    return;
  }
  const policy = updateRetries(operation, cluster.name);
  // The control plane's update has already waited for any API server that it restarted.
  const retries = policy && { ...policy, firstDeadlineMs: 20_000 };
  // These are a dozen small requests, so opening a connection for each would dominate the time.
  const client = await openClient(operation, access, { maxWaiting: 8, retries });
  try {
    // First, so that unhealthy system pods cannot keep a group's access from being revoked, or a policy from being repaired.
    await reconcileOidcBindings(operation, client, cluster);
    await reconcileNodePolicies(operation, client, request);
    await removeTokenApproval(operation, client, request);
    const active = await withActiveEndpoint(client, cluster, operation.signal);
    const isLeftOut = lostOrDeferred(joinsOf(operation, request.clusterId ?? ""));
    await reconcileClusterServices(operation, client, active, access.controlPlane, isLeftOut);
  } finally {
    client.close();
  }
};

/** Like `applyClusterServices`, but with an open client, and always switching the services to `cluster.endpoint`. */
export async function reconcileClusterServices(
  operation: Operation,
  client: KubeClient,
  cluster: Cluster,
  hosts: readonly ReachableHost[] = [],
  isLeftOut?: IsLeftOut,
): Promise<void> {
  const services = await servicesOf(operation, await withProxyMode(operation, client, { cluster, hosts }));
  // The workers of a hosted cluster join, or are repaired, only after this.
  const hasNoNode = cluster.hosted !== undefined && !(await hasReachableNode(client, operation.signal));
  const awaited = hasNoNode ? services.map((service) => ({ ...service, gates: [] })) : services;
  const plans = await plan(client, awaited, operation.signal);
  for (const { intent, changed, removed = changed } of plans)
    operation.onIntent({ host: cluster.name, what: intent, ...(removed.length === 0 && { kind: "wait" }) });
  if (operation.preview || plans.length === 0) return;
  await checkImageOverrides(operation, client, { cluster, changed: plans.flatMap(({ changed }) => changed) });
  await applyAndWait(operation, client, { plans, name: cluster.name }, isLeftOut);
  await deleteObsolete(operation, client, { plans, name: cluster.name });
}

/** Applies the services without waiting. They start on each node as it joins. */
export async function startClusterServices(
  operation: Operation,
  client: KubeClient,
  request: Parameters<typeof withProxyMode>[2],
): Promise<void> {
  const cluster = await withProxyMode(operation, client, request);
  const all = await plan(client, await servicesOf(operation, cluster), operation.signal);
  const plans = all.filter(({ changed }) => changed.length > 0);
  for (const { intent } of plans) operation.onIntent({ host: cluster.name, what: intent });
  await applyAll(operation, client, { plans, name: cluster.name });
}

async function servicesOf(operation: Operation, cluster: Cluster): Promise<readonly ClusterService[]> {
  const bundle = await operation.bundle(cluster.kubernetes, { cluster });
  return clusterServicesOf(cluster, bundle).map((service) => ({
    ...service,
    objects: service.objects.map(withManagedMetadata),
    earlierForms: service.earlierForms?.map(withManagedMetadata) ?? [],
  }));
}

/** Lists what `applyClusterServices` would change. Resolves with undefined if the API is unreachable. */
export const pendingClusterServices = (operation: Operation, request: Request): Promise<PendingWork> =>
  listPending(operation, request.cluster.name, (quiet) => applyClusterServices(quiet, request));

interface ServicePlan {
  readonly intent: string;
  readonly service: ClusterService;
  readonly changed: readonly KubeObject[];
  /** The service's objects, except those that stay in an earlier form. */
  readonly current: readonly KubeObject[];
  /** The live objects of a service that is turned off. */
  readonly removed?: readonly KubeObject[];
}

async function plan(
  client: KubeClient,
  services: readonly ClusterService[],
  signal: AbortSignal,
): Promise<readonly ServicePlan[]> {
  const liveOf = await readLive(
    client,
    services.flatMap(({ objects, earlierForms = [], obsolete = [] }) => [
      ...objects,
      ...earlierForms,
      ...obsolete,
    ]),
    signal,
  );
  const stateOf = (object: KubeObject): ObjectState => compare(object, liveOf(object));
  const plans = await Promise.all(
    services.map(async (service): Promise<readonly ServicePlan[]> => {
      if (service.obsolete) return planRemoval(service, liveOf);
      const { title, objects, gates, earlierForms = [] } = service;
      const kept = earlierForms.filter((form) => stateOf(form) === "same").map(nameOf);
      const current = objects.filter((object) => !kept.includes(nameOf(object)));
      const changed = current.filter((object) => stateOf(object) !== "same");
      const work = { service, changed, current };
      if (objects.every((object) => stateOf(object) === "missing")) {
        return [{ intent: `install ${title}`, ...work }];
      }
      if (changed.length > 0) {
        const update = `update ${title}: ${changed.map(nameOf).join(", ")}`;
        const live = changed.flatMap((object) => liveOf(object) ?? []);
        const interruptions = live.flatMap((object) => service.interruption?.(object) ?? []);
        return [{ intent: [update, ...interruptions].join("; "), ...work }];
      }
      const unready = await unreadyWorkloads(client, gates, signal);
      return unready.length === 0 ? [] : [{ intent: `wait until ${title} is ready`, ...work }];
    }),
  );
  return plans.flat();
}

function planRemoval(
  service: ClusterService,
  liveOf: (object: KubeObject) => KubeObject | undefined,
): readonly ServicePlan[] {
  const { title, objects, gates, obsolete = [] } = service;
  const isInstalled = (object: KubeObject): boolean => isSystemObject(liveOf(object));
  const removed = obsolete.filter(isInstalled).flatMap((object) => liveOf(object) ?? []);
  if (removed.length === 0) return [];
  const intent = `remove ${title} and its rules on the nodes; Services then work only if your CNI plugin implements them`;
  const changed = objects.filter(isInstalled);
  const awaited = { ...service, gates: gates.filter(isInstalled) };
  return [{ intent, service: awaited, changed, current: changed, removed }];
}

const fieldManager = "keelson";

interface Work {
  readonly plans: readonly ServicePlan[];
  /** The cluster's name. */
  readonly name: string;
}

/** Applies everything before waiting, so that the services start in parallel. */
async function applyAndWait(
  operation: Operation,
  client: KubeClient,
  { plans, name }: Work,
  isLeftOut?: IsLeftOut,
): Promise<void> {
  const { signal, log } = operation;
  await applyAll(operation, client, { plans, name });
  await restartCrashed(client, signal);
  const gates = plans.flatMap(({ service }) => service.gates);
  const current = plans.flatMap((each) => each.current);
  const isRepeated = operation.isRetry === true && plans.every(({ changed }) => changed.length === 0);
  const budget = new RolloutBudget(client, { fieldManager, signal });
  await waitFor({
    what: `the system workloads of cluster "${name}" to be ready`,
    isForReadiness: true,
    deadlineMs: isRepeated ? 30_000 : 240_000,
    longestPauseMs: 500,
    signal,
    probe: async () => {
      const unready = await unreadyWorkloads(client, gates, signal, isLeftOut);
      // In every round, because Kubernetes takes almost a minute to notice that a node is gone.
      await budget.makeRoom(
        current.filter((object) => unready.includes(nameOf(object))),
        isLeftOut,
      );
      return unready.length === 0 || undefined;
    },
    diagnose: () => diagnoseWorkloads(client, gates, signal),
    onWaiting: (why) => {
      log(name, why);
    },
  });
  await budget.restore();
}

async function deleteObsolete(
  { signal, onWarning }: Operation,
  client: KubeClient,
  { plans }: Work,
): Promise<void> {
  const paths = new ResourcePaths(client);
  for (const { service, removed } of plans) {
    if (removed === undefined) continue;
    for (const host of await lostNodes(client, signal))
      onWarning?.({
        host,
        message: `the node is unreachable, and keeps ${service.title}'s rules until it reboots`,
      });
    for (const object of removed)
      await new KubeApi(client, signal).deleteByUid(await paths.resourceOf(object, signal), object);
  }
}

async function applyAll(operation: Operation, client: KubeClient, { plans, name }: Work): Promise<void> {
  const { signal } = operation;
  for (const { service, changed } of plans) {
    throwIfAborted(signal, `install ${service.title}`);
    operation.onPhase?.(name, service.title);
    await applyObjects(client, changed, { fieldManager, signal });
  }
}

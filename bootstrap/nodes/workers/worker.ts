import type { HostFacts } from "../../../clusters/facts.ts";
import { highestVersions } from "../../../clusters/runtime-versions.ts";
import { hostStateSettings } from "../../../clusters/settings/host-state.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { clusterApi, openClient, updateRetries } from "../../core/api/cluster-api.ts";
import type { ClusterApi } from "../../core/api/cluster-api.ts";
import { supplyFor } from "../../host-config/artifacts/supply.ts";
import { warnAboutAbsentVolumes } from "../absent-volumes.ts";
import { joinsOf } from "../drain/joins.ts";
import { viewAfterReset } from "../reset/after-reset.ts";
import { blankFacts } from "../../inspection/facts/blank.ts";
import { declaredRequest, factsRequest, gatherFacts } from "../../inspection/facts/gather.ts";
import { expandHost } from "../../security/hardening/expand.ts";
import { modesRequest } from "../../security/hardening/file-modes.ts";
import { caHashes } from "../../security/identity/bundle.ts";
import { validateTarget } from "../../inspection/preflight/validate-target.ts";
import {
  nodePatch,
  poolOf,
  needsServingCertificate,
  servingAnnotation,
  wantedNode,
} from "../../core/api/node-settings.ts";
import { requestAnnotation } from "../../core/api/sign-serving.ts";
import type { ApplyWorker, Operation, PendingWork, WorkerRequest } from "../../core/host/operation.ts";
import { isUnreachable, ofUnhealthyHost, unlessDeferred } from "../../core/host/defer.ts";
import { unlessAborted } from "../../../internal/waiting/unless-aborted.ts";
import { listPending } from "../../phases/plan/pending.ts";
import type { NodeView } from "../../phases/node/node.ts";
import { imagePrefetchPlan, workerPlan } from "../../phases/plan/plan.ts";
import { runPlan } from "../../phases/plan/run-plan.ts";
import type { PlanTarget, Step } from "../../phases/plan/run-plan.ts";
import type { NodeFacts } from "../../core/host/node-facts.ts";
import { isKubeletPortOpen } from "./kubelet-port.ts";
import { versions } from "../../../internal/toolchain/versions.ts";

/**
 * Joins or updates one worker, and waits until it is Ready. It changes this host and its Node, and may stage files for
 * it on a control plane host.
 *
 * @throws ProblemsError if the host fails its preflight checks
 */
export const applyWorker: ApplyWorker = (operation, request) => {
  const { clusterId, host } = request;
  const apply = (): Promise<void> =>
    withApi(operation, request, async (access) => {
      const target = await targetOf(operation, request, access);
      let checked: Promise<void> | undefined;
      const gather = async (): Promise<NodeView> => {
        const view = await target.gather();
        if (access !== undefined && !view.facts.kubernetes.kubeletConf)
          await (checked ??= warnAboutAbsentVolumes(operation, access.client, host));
        return view;
      };
      await runPlan(operation, { ...target, gather }, workerPlan);
    });
  return operation.preview
    ? apply()
    : joinsOf(operation, clusterId).track(host.nodeName, poolOf(host), apply);
};

/**
 * Loads the images of the cluster's version onto an existing worker, so that they are present when its DaemonSets are
 * upgraded with the control plane.
 *
 * @throws ProblemsError if the host fails its preflight checks
 */
export async function preloadWorkerImages(
  operation: Operation,
  request: Omit<WorkerRequest, "access">,
): Promise<void> {
  await runPlan(operation, await targetOf(operation, request), imagePrefetchPlan);
}

/**
 * Lists the changes that `applyWorker` would make now. It skips the SSH login if the Node is Ready and up to date, and
 * the control plane can reach its kubelet.
 */
export async function pendingWorker(operation: Operation, request: WorkerRequest): Promise<PendingWork> {
  const { name } = request.host;
  const outcome = { isKnown: true };
  const pending = await listPending(operation, name, (quiet) =>
    withApi(quiet, request, async (access) => {
      const looksCurrent = request.mayBeOutdated !== true && (await isUpToDate(request, access?.api));
      if (looksCurrent && (await isKubeletPortOpen(quiet, request))) return;
      const target = await targetOf(quiet, request, access);
      outcome.isKnown = await unlessDeferred(quiet, name, (watched) => runPlan(watched, target, workerPlan));
    }),
  );
  return outcome.isKnown ? pending : undefined;
}

/**
 * Runs some steps on a worker, outside its own update. Steps that only prepare the host need no `access`.
 *
 * @throws ProblemsError if the host fails its preflight checks
 */
export async function changeWorker(
  operation: Operation,
  request: Omit<WorkerRequest, "access">,
  steps: readonly Step<NodeView>[],
  access?: Access,
): Promise<void> {
  await runPlan(operation, await targetOf(operation, request, access), steps);
}

/** The clients for a cluster's API. */
interface Access {
  readonly client: KubeClient;
  readonly api: ClusterApi;
}

/** The API does not show these, so only the host can confirm them. */
const settingsOnHost = ["kubelet", "files", "hooks", ...hostStateSettings] as const;

/** A dead host's Node stays Ready for almost a minute. After this time, it is quicker to try the host itself. */
const kubeletAnswerMs = 3000;

async function isUpToDate(
  { host, cluster, clusterId }: WorkerRequest,
  api: ClusterApi | undefined,
): Promise<boolean> {
  const onHost = [cluster.hardening, cluster.gracefulShutdown, ...settingsOnHost.map((key) => host[key])];
  if (api === undefined || onHost.some((setting) => setting !== undefined)) return false;
  const node = await api.node(host.nodeName);
  const isAsWanted =
    node?.ready === true &&
    hasExpectedVersions(node, cluster) &&
    hasServingCertificates(node, cluster) &&
    nodePatch(wantedNode({ host, cluster }), clusterId, node) === undefined;
  if (!isAsWanted) return false;
  const late = AbortSignal.timeout(kubeletAnswerMs);
  return (await unlessAborted(late, api.kubeletConfig(host.nodeName), () => undefined)) !== undefined;
}

/** Whether the kubelet's serving certificate is valid, and the request for the next one is recorded. */
function hasServingCertificates(node: NodeFacts, { hosted }: WorkerRequest["cluster"]): boolean {
  const needsRequest = hosted === undefined && node.annotations[servingAnnotation] !== "others";
  return !needsServingCertificate(node) && (!needsRequest || requestAnnotation in node.annotations);
}

/** A newer keelson can bring a new containerd although the program has not changed. */
function hasExpectedVersions(
  { kubeletVersion, containerd }: NodeFacts,
  { kubernetes, artifacts }: WorkerRequest["cluster"],
): boolean {
  const expected = [versions.containerd, versions.containerdBuilt].map(
    (shipped) => highestVersions([{ containerd: shipped }, artifacts?.minVersions]).containerd,
  );
  return kubeletVersion === kubernetes && (containerd === undefined || expected.includes(containerd));
}

/** The preview of a new cluster has no kubeconfig and no API yet. */
async function withApi<Result>(
  operation: Operation,
  { access, host }: WorkerRequest,
  work: (access: Access | undefined) => Promise<Result>,
): Promise<Result> {
  if (access.kubeconfig === "") return work(undefined);
  const client = await openClient(operation, access, { retries: updateRetries(operation, host.name) });
  try {
    return await work({ client, api: clusterApi(client, operation.signal) });
  } finally {
    client.close();
  }
}

/** A failed login is the host's fault if its Node is down too. Otherwise the program may have the wrong credentials. */
async function factsOfNode(
  facts: Promise<HostFacts>,
  node: Promise<NodeFacts | undefined> | undefined,
): Promise<HostFacts> {
  try {
    return await facts;
  } catch (error) {
    throw !isUnreachable(error) && (await node)?.ready === false ? ofUnhealthyHost(error) : error;
  }
}

async function targetOf(
  operation: Operation,
  {
    cluster,
    clusterId,
    caCertificate,
    host: declared,
    drain,
    soak,
    windows = [],
    maxUnavailable = 1,
    afterReset = false,
    isInspected = false,
    access,
    peers = access?.controlPlane ?? [],
  }: Omit<WorkerRequest, "access"> & Partial<Pick<WorkerRequest, "access">>,
  { client, api }: Partial<Access> = {},
): Promise<PlanTarget<NodeView>> {
  const host = expandHost(declared, cluster);
  const { connection, name } = host;
  const outline = await operation.bundle(cluster.kubernetes, { cluster });
  const runner = connection && operation.pool.get(name, connection);
  const request = {
    ...factsRequest("worker", outline),
    ...declaredRequest(host),
    ...modesRequest(cluster, "worker"),
    folders: cluster,
    network: cluster.network,
  };
  const { owner } = operation;
  const fixed = {
    host,
    cluster,
    clusterId,
    owner,
    caCertificate,
    api,
    client,
    ...(drain && { drain }),
    ...(soak && { soak }),
    windows,
    isRetry: operation.isRetry === true,
    maxUnavailable,
    joins: joinsOf(operation, clusterId),
  };
  return {
    host: name,
    runner,
    gather: async () => {
      const asked = api?.node(host.nodeName);
      const [facts, node] = await Promise.all([
        runner ? factsOfNode(gatherFacts(runner, request, operation.signal), asked) : blankFacts(host),
        asked,
      ]);
      const supplied = {
        ...fixed,
        ...(await supplyFor(operation, { cluster, host, facts, controlPlane: peers })),
      };
      if (!afterReset || !operation.preview) return { ...supplied, facts, node };
      return viewAfterReset({ ...supplied, facts, node }, runner, operation.signal);
    },
    gatherNode: async (view) => ({ ...view, node: await api?.node(host.nodeName) }),
    validate: (view, steps) => {
      validateTarget(operation, view, steps, { caSha256: caHashes(caCertificate), isInspected });
    },
  };
}

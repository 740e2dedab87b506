import type { HostFacts } from "../../../clusters/facts.ts";
import { KeelsonError, messageOf } from "../../../internal/errors.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { failureOf, hasStatus } from "../../../internal/kube/errors.ts";
import { Node } from "../../../internal/kube/model/kinds.ts";
import { rejectedLoginIn } from "../../../internal/ssh/rejected-login.ts";
import { retry } from "../../../internal/waiting/retry.ts";
import { scaled } from "../../../internal/waiting/timeout-scale.ts";
import { clusterApi, openClient, updateRetries } from "../../core/api/cluster-api.ts";
import { drainForRemoval, type RemovalDrain } from "../drain/drain-node.ts";
import { waitForInitializedWorkers } from "../drain/initialized.ts";
import { joinsOf } from "../drain/joins.ts";
import { listNodes } from "../drain/nodes.ts";
import { withDrainSlot } from "../drain/slots.ts";
import { deleteStoppedPods } from "../drain/stopped-pods.ts";
import { guardLocalVolumes } from "../drain/volume-guard.ts";
import { hostAnnotation, ownerAnnotation, poolLabel, poolOf } from "../../core/api/node-settings.ts";
import { type NodeFacts, parseNode } from "../../core/host/node-facts.ts";
import type { Operation, ReachableHost, WorkerRequest } from "../../core/host/operation.ts";
import { keptVolumes } from "../reset/kept-volumes.ts";
import { factsIfReachable, resetHost } from "../reset/reset-host.ts";

/**
 * How long a worker waits for earlier removals in its pool and for their replacements. Each of those has its own
 * deadline.
 */
const slotDeadlineMs = 24 * 60 * 60 * 1000;

/** A worker to remove, and what happens to it afterwards. */
export interface RemovalRequest extends WorkerRequest {
  /** Whether its machine is deleted afterwards, with its disk. @default false */
  readonly deletesMachine?: boolean;
  /** Whether `applyWorker` follows for the same node name: the worker counts against `maxUnavailable` until then. @default false */
  readonly hasSuccessor?: boolean;
  /** Whether `applyWorker` follows under any node name. @default false */
  readonly isReplaced?: boolean;
  /** Whether the same machine joins again under the same name, and keeps its local volumes. @default false */
  readonly isRepaired?: boolean;
}

/**
 * Removes a worker from its cluster: checks its local volumes, drains it if its pods can run elsewhere, resets the host
 * if it belongs to the cluster, and deletes the Node. This works if the host is unreachable, and also without the API
 * unless the machine is deleted or the worker is replaced. A host that is now declared under another name is left alone.
 *
 * @returns warnings about abandoned volumes and about what could not be cleaned up
 * @throws ProblemsError with every local volume, or every pod that cannot be evicted; nothing was changed
 */
export async function removeWorker(
  operation: Operation,
  request: RemovalRequest,
): Promise<readonly string[]> {
  const { clusterId, host } = request;
  const client = await openClientIfReady(operation, request);
  try {
    const facts = await factsIfReachable(operation, host);
    const raw = client && (await new KubeApi(client, operation.signal).get(Node, host.nodeName));
    if (isTakenOver(request, raw, facts)) {
      operation.log(
        host.name,
        "skipping the drain and reset: the program still declares this machine under another name, so it stays in the cluster",
      );
      return [];
    }
    const node = raw && parseNode(raw);
    const isForeign = node !== undefined && !isOwn(request, node, facts);
    const kept = await volumesToKeep(operation, request, client, facts);
    const lost =
      isForeign && request.deletesMachine !== true
        ? []
        : await checkVolumes(operation, request, client, kept);
    const leave = async (): Promise<readonly string[]> => {
      if (facts) await resetHost(operation, clusterId, host, { keepsData: request.isRepaired === true });
      const isGone = client ? await deleteNode(operation, request, { client, facts }) : undefined;
      // A successor with the same name runs the pods again, and an unreachable host may still run them.
      if (client && facts && isGone === true && request.hasSuccessor !== true && !operation.preview)
        await deleteStoppedPods(client, host.nodeName, operation.signal);
      if (request.hasSuccessor === true && !operation.preview)
        joinsOf(operation, clusterId).expect(host.nodeName, poolOf(host));
      return [
        ...lost,
        ...(facts ? [] : [notResetWarning(host)]),
        ...(isGone === true ? [] : [nodeNotDeletedWarning(host, isGone)]),
      ];
    };
    const runsPods = isOwn(request, node, facts) && (node.ready || hasKubelet(facts));
    const drain = { hasKubelet: confirmsEvictions(request, node, facts), keptVolumes: kept };
    return await (client && runsPods ? drainThen(operation, request, { client, ...drain }, leave) : leave());
  } finally {
    client?.close();
  }
}

/** The local volumes that a repair keeps. Without the API or the host, none is known to stay. */
async function volumesToKeep(
  { pool, signal }: Operation,
  { host: { name, nodeName, connection }, isRepaired }: RemovalRequest,
  client: KubeClient | undefined,
  facts: HostFacts | undefined,
): Promise<readonly string[]> {
  if (isRepaired !== true || !client || !facts || !connection) return [];
  return await keptVolumes(client, pool.get(name, connection), nodeName, signal);
}

/** The broken node that a repair is for may never confirm that its pods have stopped, although its kubelet runs. */
function confirmsEvictions(
  { isRepaired }: RemovalRequest,
  node: NodeFacts | undefined,
  facts: HostFacts | undefined,
): boolean {
  return hasKubelet(facts) && (isRepaired !== true || node?.ready === true);
}

async function checkVolumes(
  { signal, preview }: Operation,
  request: RemovalRequest,
  client: KubeClient | undefined,
  kept: readonly string[],
): Promise<readonly string[]> {
  const { host, access, drain: policy, deletesMachine, hasSuccessor } = request;
  const force = policy?.force === true;
  const when = hasSuccessor === true ? "" : " and run `pulumi up` once before you remove the worker";
  const consent = `set drain.force on its pool${when}`;
  if (client) {
    const isRenameable = deletesMachine === true && hasSuccessor !== true && poolLabel in host.labels;
    const rename = `. If you renamed pool "${poolOf(host) ?? ""}", restore that name: its machines are named after it`;
    const alternatives = `. To accept the loss, ${consent}${isRenameable ? rename : ""}`;
    return guardLocalVolumes(client, { nodeNames: [host.nodeName], kept, force, alternatives, signal });
  }
  const action = actionThatNeedsApi(request);
  if (action === undefined || force || access.kubeconfig === "") return [];
  // The run may be the one that starts or restores the control plane.
  if (preview)
    return [
      `The API server is unreachable, so the local volumes of node "${host.nodeName}" are checked only when it is removed`,
    ];
  throw new KeelsonError(
    "KEELSON_API_UNAVAILABLE",
    `Cannot ${action} node "${host.nodeName}": the API server is unreachable, so its local volumes cannot be checked`,
    { fix: `Repair the control plane first. To accept the loss of any volumes, ${consent}` },
  );
}

function actionThatNeedsApi({ deletesMachine, isReplaced }: RemovalRequest): string | undefined {
  if (deletesMachine === true) return "delete the machine of";
  return isReplaced === true ? "replace" : undefined;
}

function isTakenOver(
  { clusterId, host }: WorkerRequest,
  node: Node | undefined,
  facts: HostFacts | undefined,
): boolean {
  const { [ownerAnnotation]: owner, [hostAnnotation]: name = host.name } = node?.metadata.annotations ?? {};
  const token = facts?.owner;
  return (
    (owner === clusterId && name !== host.name) ||
    (token?.clusterId === clusterId && (token.name ?? host.name) !== host.name)
  );
}

function notResetWarning({ name }: ReachableHost): string {
  return `Host ${name} was not reset: it is unreachable, or its SSH host key has changed. If it still exists, it has the cluster's credentials, and its kubelet would register the Node again. Reinstall it before you reconnect it`;
}

function nodeNotDeletedWarning({ nodeName }: ReachableHost, isGone: false | undefined): string {
  const remedy = `"kubectl delete node ${nodeName}"`;
  return isGone === false
    ? `Node "${nodeName}" was not deleted: its ${ownerAnnotation} annotation does not name this cluster. If the Node belongs to this host, delete it with ${remedy}`
    : `Node "${nodeName}" was not deleted, because the API server is unreachable. When the cluster is back, delete it with ${remedy}`;
}

/** `facts` is undefined if the host is unreachable. */
interface Removal {
  readonly client: KubeClient;
  readonly facts: HostFacts | undefined;
}

/** Without the API, the host is reset with no drain and no volume check, so a short outage must not count. */
async function openClientIfReady(
  operation: Operation,
  { access, host }: WorkerRequest,
): Promise<KubeClient | undefined> {
  if (access.kubeconfig === "") return undefined;
  const client = await openClient(operation, access, { retries: updateRetries(operation, host.name) });
  try {
    await waitForReadyApi(operation, client, host.name);
    return client;
  } catch (error) {
    client.close();
    if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
    // A cluster that rejects the login is running. A preview may lack the credentials that its update will have.
    const rejection = hasStatus(error, 401) ? error : rejectedLoginIn(error);
    if (rejection !== undefined && !operation.preview) throw rejection;
    operation.log(
      access.controlPlane[0]?.name ?? "cluster",
      `the API server is unreachable: ${error.message}`,
    );
    return undefined;
  }
}

/** Unlike `waitFor`, it throws the last error, which tells a rejected login from an outage. */
function waitForReadyApi(
  { signal, preview, log }: Operation,
  client: KubeClient,
  name: string,
): Promise<void> {
  const deadline = performance.now() + scaled(60_000);
  return retry({
    what: "wait for the API server",
    signal,
    attempt: () => new KubeApi(client, signal, scaled(5000)).checkReady(),
    pauseAfter: (error) => {
      if (preview || failureOf(error) === "final" || performance.now() > deadline) return undefined;
      log(name, `waiting for the API server: ${messageOf(error)}`);
      return 500;
    },
  });
}

/** Drains and removes the Node while it holds one of its pool's `maxUnavailable` slots. */
async function drainThen(
  operation: Operation,
  request: RemovalRequest,
  { client, ...drain }: Pick<Removal, "client"> & Pick<RemovalDrain, "hasKubelet" | "keptVolumes">,
  leave: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const { host, clusterId, maxUnavailable = 1 } = request;
  const { name, nodeName } = host;
  const { signal } = operation;
  const report = (line: string): void => {
    operation.log(name, line);
  };
  const nodes = (): Promise<ReadonlyMap<string, NodeFacts>> => listNodes(client, signal);
  const work = async (): Promise<readonly string[]> => {
    // Only now is it known whether the pods can move, because a replacement that was waited for can take them.
    await drainForRemoval(operation, client, host, { ...drain, policy: request.drain });
    return leave();
  };
  if (operation.preview) return work();
  if (request.cluster.cloudProvider === "external")
    await waitForInitializedWorkers({ nodeName, nodes, signal, onWaiting: report });
  const slot = { clusterId, nodeName, maxUnavailable, signal, nodes, deadlineMs: slotDeadlineMs };
  return withDrainSlot(
    { ...slot, pool: poolOf(host), joins: joinsOf(operation, clusterId), onWaiting: report },
    work,
  );
}

function hasKubelet(facts: HostFacts | undefined): boolean {
  return facts?.kubernetes.kubeletHealthy === true;
}

/**
 * A Node belongs to the worker if it has the owner annotation, or has none because this host's join was interrupted.
 */
function isOwn(
  { clusterId, host }: WorkerRequest,
  node: NodeFacts | undefined,
  facts: HostFacts | undefined,
): node is NodeFacts {
  const owner = node?.annotations[ownerAnnotation];
  if (node === undefined || owner !== undefined) return owner === clusterId;
  return (
    facts?.owner?.clusterId === clusterId &&
    facts.owner.nodeName === host.nodeName &&
    facts.kubernetes.kubeletConf
  );
}

/** Resolves with whether the Node is gone. */
async function deleteNode(
  operation: Operation,
  request: WorkerRequest,
  { client, facts }: Removal,
): Promise<boolean> {
  const { name, nodeName } = request.host;
  const api = clusterApi(client, operation.signal);
  const node = await api.node(nodeName);
  if (node === undefined) return true;
  if (!isOwn(request, node, facts)) return false;
  operation.onIntent({ host: name, what: "delete the Node" });
  if (!operation.preview) await api.deleteNode(nodeName);
  return true;
}

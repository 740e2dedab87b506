import { isDeepStrictEqual } from "node:util";
import { unlessDeferred } from "../../../bootstrap/core/host/defer.ts";
import type { Operation, PendingWork, WorkerRequest } from "../../../bootstrap/core/host/operation.ts";
import type { HeldCluster } from "../../../bootstrap/core/lease/run-leases.ts";
import { joinsOf } from "../../../bootstrap/nodes/drain/joins.ts";
import type { RemovalRequest } from "../../../bootstrap/nodes/workers/remove-worker.ts";
import type { Cluster } from "../../../clusters/cluster.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import type { DrainPolicy } from "../../../internal/kube/drain-blockers.ts";
import type { ArtifactRecord } from "../../../internal/toolchain/bundle/bundle.ts";
import type { Origin } from "../../../internal/toolchain/settings.ts";
import { anyText, dependingOn, number } from "../../../internal/validation/schema.ts";
import { withoutArtifacts } from "../core/artifacts.ts";
import { withClusterLease } from "../cluster-rules/cluster-lease.ts";
import { accessAfterUpdate } from "../cluster-rules/replaced-hosts.ts";
import { deleteUnlessGone } from "../apps/gone-cluster.ts";
import {
  type HostInputs,
  type HostRecord,
  type RestoreMarker,
  clusterAccessOf,
  clusterOrPlaceholder,
  identityOrPlaceholder,
  previewsRestore,
  previewsStart,
  startedHosts,
  toReachableHost,
  withFormerHooks,
} from "../hosts/hosts.ts";
import { checkedItself, type Joining, recordingJoins } from "../cluster-rules/joins.ts";
import { ownsMachine } from "../hosts/machine-owner.ts";
import { hasFailedChange } from "../cluster-rules/outages.ts";
import { anyResource, type Call, type Drifting, type Resource } from "../core/resource.ts";
import {
  clusterSchema,
  drainPolicySchema,
  counter,
  hostSchema,
  hostsSchema,
  nonEmptyText,
  resourceInputs,
} from "../core/schemas.ts";
import {
  isConnection,
  isControlPlaneSetting,
  isOidcSetting,
  isRestoreFinished,
} from "../hosts/diff-rules.ts";
import { declaredCluster } from "./cluster-services.ts";

export interface WorkerNodeInputs extends RestoreMarker {
  readonly cluster: Cluster;
  /** Unknown, like the two below, in the preview of a new cluster. */
  readonly clusterId?: string;
  readonly caCertificate?: string;
  readonly kubeconfig?: string;
  readonly controlPlane: HostRecord;
  /** The host's logical name. */
  readonly name: string;
  readonly host: HostInputs;
  /** Changing this resets the host and joins it again. */
  readonly generation?: number | string;
  /** That of its host. Pulumi finds what to delete before a machine only by top-level properties. */
  readonly machineId?: string;
  /** How to drain the node when it is removed. Taken from the last run that declared the worker or its replacement. */
  readonly drain?: DrainPolicy;
  /** The maximum number of the pool's workers that may be unavailable. */
  readonly maxUnavailable?: number;
  /** How long the previous wave must stay healthy before this node is upgraded. */
  readonly soak?: WorkerRequest["soak"];
  /** The maintenance windows in which an upgrade may start. */
  readonly windows?: WorkerRequest["windows"];
  /** The artifacts that the control plane has recorded. */
  readonly artifacts?: ArtifactRecord;
  /** Whether it joins after the cluster's NetworkCheck, and so checks its own network. */
  readonly isLate?: boolean;
}

export interface WorkerNodeOutputs extends Drifting, Joining {
  /** The digests of the host's artifacts that the control plane has not recorded. */
  readonly artifacts: ArtifactRecord;
  /** The revision of keelson's node binaries and images that the host was last verified to have. */
  readonly revision: string;
}

/**
 * These only affect how the cluster is reached and how the node is later upgraded or removed, so changing them needs no
 * update.
 */
const ignoredInputs = new Set([
  "kubeconfig",
  "controlPlane",
  "caCertificate",
  "drain",
  "maxUnavailable",
  "soak",
  "windows",
  "artifacts",
  "isLate",
]);

const upToOneDay = number({ min: 1, max: 86_400, whole: true });

/** One host of a pool as a node of the cluster. */
export const workerNode: Resource<WorkerNodeInputs, WorkerNodeOutputs> = {
  type: "keelson:index:WorkerNode",
  outputs: ["pending", "joined", "artifacts", "revision"],
  secretOutputs: [],
  refreshBeforeUpdate: true,
  diff: {
    ignores: (parts, kind) =>
      isConnection(parts) ||
      isControlPlaneSetting(parts) ||
      isOidcSetting(parts) ||
      isRestoreFinished(parts, kind) ||
      ignoredInputs.has(String(parts[0])),
    replaces: ([head, next], kind) =>
      (head === "machineId" && kind === "update") ||
      head === "clusterId" ||
      head === "generation" ||
      (head === "host" && next === "nodeName"),
  },
  inputs: resourceInputs(
    {
      cluster: clusterSchema,
      controlPlane: hostsSchema,
      host: hostSchema,
      name: nonEmptyText,
      clusterId: nonEmptyText,
      caCertificate: nonEmptyText,
      kubeconfig: nonEmptyText,
    },
    {
      generation: dependingOn<unknown>((value) => (typeof value === "string" ? anyText : counter)),
      maxUnavailable: number({ min: 1, max: 1000, whole: true }),
      soak: resourceInputs({}, { seconds: upToOneDay }),
      drain: drainPolicySchema,
    },
  ),
  id: ({ clusterId = "", host }) => `${clusterId}/${host.nodeName}`,
  async create(call, inputs) {
    const before = call.operation.preview
      ? (call.existing?.inputs as WorkerNodeInputs | undefined)
      : undefined;
    const outputs = await recordingJoins(call, undefined, (watched) =>
      before ? previewReplacement(watched, inputs, before) : apply(watched, inputs),
    );
    return { outputs };
  },
  async update(call, inputs, prior) {
    const started = startedHosts({ [inputs.name]: inputs.host }, { [inputs.name]: prior.inputs.host });
    const isLater = previewsStart(call, started) || previewsRestore(call, inputs.name, inputs, prior.inputs);
    if (isLater) return {};
    const { host } = prior.lastCompleted;
    // Without a revision, later reads log in to the host, because its Node does not show all that it has missed.
    let outputs: Partial<WorkerNodeOutputs> = { pending: [], revision: "" };
    const maySkip = call.operation.onDeferred !== undefined && started.length === 0 && wasDown(prior.outputs);
    const isRetry = call.operation.isRetry === true || (maySkip && hasNoCure(prior.outputs));
    const work = async (operation: Operation): Promise<void> => {
      outputs = await recordingJoins({ ...call, operation }, prior.outputs, (watched) =>
        apply(watched, inputs, host),
      );
    };
    if (!(await unlessDeferred({ ...call.operation, isRetry }, inputs.name, work, maySkip)))
      goOnWithout(call, inputs);
    return outputs;
  },
  async read(call, prior) {
    const { inputs, outputs } = prior;
    const origin = (outputs.artifacts ?? inputs.artifacts)?.origin;
    const isCurrent = origin !== undefined && outputs.revision === (await revisionOf(call, inputs, origin));
    // The Node does not show what an earlier refresh has found either.
    const pending = await readPending(call, inputs, !isCurrent || (outputs.pending ?? []).length > 0);
    // The other workers of its pool may be upgraded before its own update begins.
    const isDown = pending === undefined || wasDown({ ...outputs, pending });
    if (isDown && !hasFailedChange(anyResource(workerNode), prior)) goOnWithout(call, inputs);
    if (pending === undefined) return "unchanged";
    return pending.length === 0 ? await upToDate(call, inputs) : { pending };
  },
  async delete(call, { inputs }) {
    const request = await removalOf(call, inputs, call.declared as WorkerNodeInputs | undefined);
    const remove = async (): Promise<void> => {
      const { operation, backend } = await withClusterLease(call, leaseTarget(request));
      for (const line of await backend.bootstrap.removeWorker(operation, request)) call.warn(line);
    };
    const deletion = {
      cluster: inputs.cluster.name,
      what: `node "${inputs.host.nodeName}"`,
      byHand: `If the cluster still exists, run \`kubectl delete node ${inputs.host.nodeName}\``,
    };
    // A cluster that the program still declares is not gone. Only drain.force gives up the volumes of its workers.
    const isDeclared = call.declares("keelson:index:ClusterHosts", request.clusterId);
    await (isDeclared ? remove() : deleteUnlessGone(call, deletion, remove));
  },
};

/** Whether the read before the run found the Node not Ready or a service stopped. A worker that has never joined is new. */
function wasDown({ pending = [], joined, revision }: Partial<WorkerNodeOutputs>): boolean {
  return (
    (joined ?? revision) !== undefined && pending.some(({ kind }) => kind === "wait" || kind === "start")
  );
}

/** Whether an update can only wait, or start a service that the update which deferred the worker has started too. */
function hasNoCure({ pending = [], revision }: Partial<WorkerNodeOutputs>): boolean {
  return pending.every(({ kind }) => kind === "wait" || (kind === "start" && revision === ""));
}

function goOnWithout({ operation }: Call, { clusterId = "", host }: WorkerNodeInputs): void {
  joinsOf(operation, clusterId).defer(host.nodeName);
}

/** A plain update trusts a Node that is as wanted, and so needs no login. A refresh reads the host too. */
async function readPending(
  call: Call,
  inputs: WorkerNodeInputs,
  mayBeOutdated: boolean,
): Promise<PendingWork> {
  const { operation, backend } = call;
  const request = await requestOf(call, inputs);
  if (!mayBeOutdated && !call.isRefresh()) {
    const pending = await backend.bootstrap.pendingWorker(operation, request);
    // The read of the cluster's ClusterHosts starts before this one, but may have arrived after it.
    if (pending?.length !== 0 || !call.isRefresh()) return pending;
  }
  return backend.bootstrap.pendingWorker(operation, { ...request, mayBeOutdated: true });
}

async function apply(
  call: Call,
  inputs: WorkerNodeInputs,
  former?: HostInputs,
): Promise<Partial<WorkerNodeOutputs>> {
  const request = await requestOf(call, inputs);
  const { operation, backend } = await withClusterLease(call, leaseTarget(request));
  await backend.bootstrap.applyWorker(operation, { ...request, host: withFormerHooks(request.host, former) });
  const outputs = operation.preview ? { pending: [] } : await upToDate(call, inputs);
  if (inputs.isLate !== true) return outputs;
  const { cluster, access, host } = request;
  const hosts = [...access.controlPlane, host];
  await backend.bootstrap.checkNetwork(operation, { cluster, access, hosts, only: [host.name] });
  return { ...outputs, joined: checkedItself };
}

/** The outputs of a worker without pending changes. Artifacts that this call did not use keep their recorded values. */
async function upToDate(call: Call, inputs: WorkerNodeInputs): Promise<Partial<WorkerNodeOutputs>> {
  const used = call.usedArtifacts();
  if (used === undefined) return { pending: [] };
  const revision = await revisionOf(call, inputs, used.origin);
  return { pending: [], artifacts: withoutArtifacts(used, inputs.artifacts), revision };
}

/** Increment this when a release sets hosts up differently in a way that their Nodes do not show, as with firewall rules. */
const hostSetupRevision = 3;

async function revisionOf({ backend }: Call, { cluster }: WorkerNodeInputs, origin: Origin): Promise<string> {
  const bundle = await backend.bundleRevision(clusterOrPlaceholder(cluster).kubernetes, origin);
  return `${bundle}+${String(hostSetupRevision)}`;
}

/** Previews the removal of the old node, then the join of its host as it will be after the reset. */
async function previewReplacement(
  call: Call,
  inputs: WorkerNodeInputs,
  before: WorkerNodeInputs,
): Promise<Partial<WorkerNodeOutputs>> {
  const { bootstrap } = call.backend;
  for (const line of await bootstrap.removeWorker(call.operation, await removalOf(call, before, inputs)))
    call.warn(line);
  const afterReset = before.host.nodeAddress === inputs.host.nodeAddress;
  await bootstrap.applyWorker(call.operation, { ...(await requestOf(call, inputs)), afterReset });
  return { pending: [] };
}

/**
 * A replaced worker uses the new drain settings: its old machine may be lost, and then no run could store them
 * beforehand.
 */
async function removalOf(
  call: Call,
  inputs: WorkerNodeInputs,
  successor: WorkerNodeInputs | undefined,
): Promise<RemovalRequest> {
  const { drain: _drain, maxUnavailable: _most, ...node } = inputs;
  const leaving = pickDefined(successor ?? inputs, ["drain", "maxUnavailable"]);
  const request = await requestOf(call, { ...node, ...leaving, ...currentAccess(call, inputs, successor) });
  return {
    ...request,
    deletesMachine: ownsMachine(inputs.host),
    hasSuccessor: successor?.host.nodeName === inputs.host.nodeName,
    isReplaced: successor !== undefined,
    isRepaired: successor !== undefined && isRepair(inputs, successor),
  };
}

/** Whether a worker is replaced for its `generation` alone, and so joins the same cluster again from the same machine. */
function isRepair(before: WorkerNodeInputs, after: WorkerNodeInputs): boolean {
  const machineOf = ({ clusterId, host, generation }: WorkerNodeInputs): unknown => {
    // The ID of a machine with `createdBy` ends with its generation.
    const id = generation === undefined ? host.machineId : host.machineId?.slice(0, -`/${generation}`.length);
    return [clusterId, host.nodeName, host.nodeAddress, host.providerId, id];
  };
  return before.generation !== after.generation && isDeepStrictEqual(machineOf(before), machineOf(after));
}

/** A removal gets the inputs of an earlier run, whose credentials this run may have replaced. */
function currentAccess(
  call: Call,
  { clusterId, host }: WorkerNodeInputs,
  successor: WorkerNodeInputs | undefined,
): Partial<WorkerNodeInputs> {
  const cluster = declaredCluster(call, clusterId);
  const next = successor?.host.connection;
  const isSameHost = next?.address === host.connection.address && next.hostKey === host.connection.hostKey;
  return {
    ...(cluster && !call.operation.preview && pickDefined(cluster, ["kubeconfig", "controlPlane"])),
    ...(isSameHost && {
      host: { ...host, connection: { ...next, ...pickDefined(host.connection, ["pins"]) } },
    }),
  };
}

function leaseTarget({ cluster: { name }, clusterId, access }: WorkerRequest): HeldCluster {
  return { name, clusterId, access };
}

async function requestOf(call: Call, inputs: WorkerNodeInputs): Promise<WorkerRequest> {
  const { cluster, clusterId = "", kubeconfig = "", controlPlane, name, host } = inputs;
  const { caCertificate, drain, maxUnavailable, soak, windows } = inputs;
  const known = clusterOrPlaceholder(cluster);
  return {
    cluster: known,
    clusterId,
    caCertificate:
      caCertificate ?? (await identityOrPlaceholder(call, undefined, cluster.name)).ca.certificate,
    access: accessAfterUpdate(call, clusterId, clusterAccessOf(known, kubeconfig, controlPlane)),
    host: toReachableHost(name, host),
    isInspected: inputs.isLate !== true,
    ...(drain === undefined ? {} : { drain }),
    ...(maxUnavailable === undefined ? {} : { maxUnavailable }),
    ...(soak && { soak }),
    ...(windows && { windows }),
  };
}

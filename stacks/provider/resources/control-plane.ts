import { isDeepStrictEqual } from "node:util";
import {
  clientCertificate,
  firstServer,
  renewedWithIdentity,
} from "../../../bootstrap/api/admin-credential.ts";
import { accessThrough } from "../../../bootstrap/api/cluster-api.ts";
import type { ApplyControlPlane, ControlPlaneState, Restore } from "../../../bootstrap/host/operation.ts";
import type { HostedData, HostedRequest } from "../../../bootstrap/hosted/context.ts";
import { renewBeforeMs, renewOnUpgradeMs } from "../../../bootstrap/identity/leaves.ts";
import type { Cluster } from "../../../clusters/cluster.ts";
import { clientServers } from "../../../clusters/endpoint.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import type { MaintenanceWindow } from "../../../clusters/maintenance-window.ts";
import type { DrainPolicy } from "../../../internal/kube/drain-blockers.ts";
import type { Identity } from "../../../clusters/identity.ts";
import type { HostedPods } from "../../../clusters/settings/hosted.ts";
import type { ArtifactRecord } from "../../../internal/toolchain/bundle/bundle.ts";
import { anyText, record } from "../../../internal/validation/schema.ts";
import { withArtifacts } from "../core/artifacts.ts";
import type { Bootstrap } from "../core/backend.ts";
import type { Change } from "../core/changes.ts";
import { type CertificateExpiry, ExpiryWatch, warnOfExpiry } from "../clusters/certificate-expiry.ts";
import { withClusterLease } from "../clusters/cluster-lease.ts";
import {
  type HostClusterInputs,
  hostClusterOf,
  hostClusterSchema,
  isHostClusterAccess,
} from "../clusters/host-cluster.ts";
import {
  type HostRecord,
  clusterOrPlaceholder,
  identityOrPlaceholder,
  previewsStart,
  toReachableHosts,
  withFormerHooks,
  startedHosts,
} from "../hosts/hosts.ts";
import { type Joining, recordingJoins } from "../clusters/joins.ts";
import { mayExist } from "../core/prior.ts";
import type { Call, Drifting, Prior, Resource } from "../core/resource.ts";
import {
  anyObject,
  clusterSchema,
  counter,
  drainPolicySchema,
  hostSchema,
  hostsSchema,
  nonEmptyText,
  resourceInputs,
} from "../core/schemas.ts";
import { isGenerationRemoved, isConnection, isRestoreFinished } from "../hosts/diff-rules.ts";

export interface ControlPlaneInputs {
  readonly cluster: Cluster;
  /** Unknown in the preview of a new cluster. */
  readonly clusterId?: string;
  readonly identity?: Identity;
  readonly hosts: HostRecord;
  /** The workers. While a new control plane starts, they are prepared as far as possible without it. */
  readonly ahead?: HostRecord;
  readonly drain?: DrainPolicy;
  /** What replaces `drain` for some hosts, by name. */
  readonly hostDrains?: Readonly<Record<string, DrainPolicy>>;
  /** The maintenance windows. They protect apps, so an upgrade waits for them only if the hosts run any. */
  readonly windows?: readonly MaintenanceWindow[];
  /** Allows initialising an empty cluster although one was running before. */
  readonly allowNewCluster?: boolean;
  /** Restores the cluster from an etcd snapshot. Without it, the cluster keeps its data. */
  readonly restore?: Restore & { readonly run: string };
  /** Triggers the update for a rotated `identity`, whose changes Diff ignores. */
  readonly keyGeneration?: number;
  /** Likewise. */
  readonly secretGeneration?: number;
  /** For a hosted control plane, which has no `hosts`: the host cluster. */
  readonly on?: HostClusterInputs;
  readonly pods?: HostedPods;
}

export interface ControlPlaneOutputs extends Drifting, Joining {
  readonly kubeconfig: string;
  readonly caCertificate: string;
  /** When the admin certificate expires, in ISO 8601. */
  readonly expires: string;
  /** When the cluster's certificates expire. */
  readonly certificates: CertificateExpiry;
  /** The origin and digests of what the hosts run. */
  readonly artifacts: ArtifactRecord;
  /** For a hosted control plane: its data and volumes, which a restore of the host cluster forgets. */
  readonly data?: HostedData;
}

type PriorControlPlane = Prior<ControlPlaneInputs, ControlPlaneOutputs>;

type Request = Parameters<ApplyControlPlane>[1] & Pick<HostedRequest, "recorded">;

/** These only affect how the control plane is first started or later changed, so changing them needs no update. */
const ignoredInputs = new Set(["identity", "allowNewCluster", "ahead", "drain", "hostDrains", "windows"]);

/** All control plane hosts of a cluster, or all pods of a hosted control plane, managed as one resource. */
export const controlPlane: Resource<ControlPlaneInputs, ControlPlaneOutputs> = {
  type: "keelson:index:ControlPlane",
  outputs: [
    "kubeconfig",
    "caCertificate",
    "expires",
    "certificates",
    "artifacts",
    "pending",
    "joined",
    "data",
  ],
  secretOutputs: ["kubeconfig"],
  optionalOutputs: ["data"],
  keepsAllAttempts: true,
  refreshBeforeUpdate: true,
  diff: {
    ignores: (parts, kind) =>
      isConnection(parts) ||
      isHostClusterAccess(parts) ||
      (ignoredInputs.has(String(parts[0])) && !getsRecoveryKey(parts, kind)) ||
      isRestoreFinished(parts, kind) ||
      isGenerationRemoved(parts, kind),
    replaces: (parts) => parts[0] === "clusterId",
  },
  inputs: resourceInputs(
    { cluster: clusterSchema, hosts: hostsSchema, clusterId: nonEmptyText, identity: anyObject },
    {
      ahead: record(anyText, hostSchema),
      drain: drainPolicySchema,
      hostDrains: record(anyText, drainPolicySchema),
      restore: resourceInputs({}, { snapshot: nonEmptyText }),
      keyGeneration: counter,
      secretGeneration: counter,
      on: hostClusterSchema,
      pods: anyObject,
    },
  ),
  id: ({ clusterId = "" }) => clusterId,
  async create(call, inputs) {
    const request = await requestOf(call, inputs);
    return { outputs: await recordingJoins(call, undefined, (watched) => apply(watched, inputs, request)) };
  },
  async update(call, inputs, prior) {
    if (previewsStart(call, startedHosts(inputs.hosts, prior.inputs.hosts))) return {};
    const request = await requestOf(call, inputs, prior);
    const kubeconfig = await usableKubeconfig(inputs, prior);
    const changed = await recordingJoins(
      await withLease(call, inputs, request, kubeconfig),
      inputs.allowNewCluster === true ? undefined : prior.outputs,
      (watched) => apply(watched, inputs, request),
    );
    // The rest of a preview logs in with this output, and the update stores another.
    const isStandIn = call.operation.preview && kubeconfig !== prior.outputs.kubeconfig;
    return isStandIn ? { kubeconfig: String(kubeconfig) } : changedOutputs(inputs, prior, changed);
  },
  async read(call, prior) {
    const { inputs, outputs } = prior;
    const request = { ...(await requestOf(call, inputs, prior)), ...knownAdmin(prior) };
    const watch = new ExpiryWatch(call);
    const found = await (await operationsOf(call, inputs)).pendingControlPlane(watch.operation, request);
    if (found === undefined) return "unchanged";
    const certificates = watch.collect(request.identity, certificateHolders(inputs), outputs.certificates);
    warnOfExpiry(call, certificates);
    const artifacts = withArtifacts(outputs.artifacts, call.usedArtifacts());
    const pending = [...found, ...renewal(inputs.cluster, outputs)];
    return { certificates, pending, ...(artifacts && { artifacts }) };
  },
  // ClusterHosts resets the hosts. It is deleted after everything that depends on it.
  delete: () => Promise.resolve(),
};

/** Leaves out a new kubeconfig while the stored one works. */
function changedOutputs(
  inputs: ControlPlaneInputs,
  prior: PriorControlPlane,
  changed: Partial<ControlPlaneOutputs>,
): Partial<ControlPlaneOutputs> {
  const { caCertificate = prior.outputs.caCertificate } = changed;
  const isKnown = caCertificate === prior.outputs.caCertificate;
  return isKnown && keepsAccess(inputs, prior)
    ? { pending: [], ...pickDefined(changed, ["certificates", "artifacts", "joined", "data"]) }
    : changed;
}

/** The stored kubeconfig, whose certificate may have expired. */
async function usableKubeconfig(
  { identity }: ControlPlaneInputs,
  { outputs: { kubeconfig } }: PriorControlPlane,
): Promise<string | undefined> {
  return kubeconfig && identity ? renewedWithIdentity(kubeconfig, identity) : kubeconfig;
}

async function withLease(
  call: Call,
  { clusterId = "", restore }: ControlPlaneInputs,
  { cluster, hosts, removed = [] }: Request,
  kubeconfig = "",
): Promise<Call> {
  // A removed host may still be the only one that runs the cluster. Before a restore, it is considered lost.
  const access = accessThrough(cluster, kubeconfig, restore ? hosts : [...hosts, ...removed]);
  const held = await withClusterLease(call, { name: cluster.name, clusterId, access });
  if (restore === undefined) return held;
  // A restore replaces the Lease with the snapshot's, which looks like a takeover. The hosts' locks keep other runs out meanwhile.
  if (!call.operation.preview) await call.backend.leases.release(clusterId);
  return call;
}

/** Whether the previous admin kubeconfig still works, so that no dependent resource has to change. */
function keepsAccess(
  { cluster }: ControlPlaneInputs,
  { outputs, lastCompleted }: PriorControlPlane,
): boolean {
  // A failed update stores no kubeconfig, so this one is for the endpoint of the last completed run.
  const { endpoint, name } = lastCompleted.cluster;
  if (!isDeepStrictEqual(cluster.endpoint, endpoint) || cluster.name !== name) return false;
  // An upgrade renews the control plane's certificates, and this one should not expire before them.
  const isUpgrade = cluster.kubernetes !== lastCompleted.cluster.kubernetes;
  const due = renewal(cluster, outputs, isUpgrade ? renewOnUpgradeMs : renewBeforeMs);
  return outputs.kubeconfig !== undefined && due.length === 0;
}

/** Reuses the stored kubeconfig while it is valid, so that Read does not have to load the X.509 library. */
function knownAdmin(prior: PriorControlPlane): Pick<Request, "admin"> {
  const { kubeconfig = "", expires = "" } = prior.outputs;
  const isGood = keepsAccess(prior.inputs, prior) && !trustsPreviousCas(prior.inputs, prior);
  return isGood ? { admin: { kubeconfig, expires } } : {};
}

/** Whether the previous CAs must remain in use, because the stored kubeconfig trusts only them. */
function trustsPreviousCas(
  { identity }: ControlPlaneInputs,
  { outputs: { caCertificate = "" } }: PriorControlPlane,
): boolean {
  return identity !== undefined && !caCertificate.startsWith(identity.ca.certificate);
}

/** A new recovery key needs an update, because the hosts add its envelope to their snapshots. */
function getsRecoveryKey(parts: Change["parts"], kind: Change["kind"]): boolean {
  return parts.join() === (kind === "add" ? "identity,recovery" : "identity,recovery,key");
}

async function apply(
  call: Call,
  inputs: ControlPlaneInputs,
  request: Request,
): Promise<Partial<ControlPlaneOutputs>> {
  const watch = new ExpiryWatch(call);
  const state: ControlPlaneState & Pick<ControlPlaneOutputs, "data"> = await (
    await operationsOf(call, inputs)
  ).applyControlPlane(watch.operation, { ...request, ...pickDefined(inputs, ["restore"]) });
  if (call.operation.preview) return {};
  for (const line of state.left ?? []) call.warn(line);
  const { kubeconfig, caCertificate, expires } = state;
  const certificates = watch.collect(request.identity, certificateHolders(inputs));
  const artifacts = call.usedArtifacts();
  return {
    kubeconfig,
    caCertificate,
    expires,
    certificates,
    pending: [],
    ...(artifacts && { artifacts }),
    ...pickDefined(state, ["data"]),
  };
}

async function operationsOf(
  { backend }: Call,
  { cluster: { hosted }, on, pods }: ControlPlaneInputs,
): Promise<Pick<Bootstrap, "applyControlPlane" | "pendingControlPlane">> {
  if (hosted === undefined || on === undefined || pods === undefined) return backend.bootstrap;
  const { applyHostedControlPlane, pendingHostedControlPlane } = await backend.hosted();
  const complete = (request: Request): HostedRequest => ({
    ...request,
    cluster: { ...request.cluster, hosted },
    on: hostClusterOf(on),
    pods,
  });
  return {
    applyControlPlane: (operation, request) => applyHostedControlPlane(operation, complete(request)),
    pendingControlPlane: (operation, request) => pendingHostedControlPlane(operation, complete(request)),
  };
}

function certificateHolders({ cluster: { hosted }, hosts }: ControlPlaneInputs): readonly string[] {
  return hosted ? [hosted.on] : Object.keys(hosts);
}

/** The request for a read, a preview or an update. It has no `restore`, which a read must not repeat. */
async function requestOf(
  call: Call,
  inputs: ControlPlaneInputs,
  prior?: PriorControlPlane,
): Promise<Request> {
  const { cluster, identity, drain = {}, ahead = {}, windows = [] } = inputs;
  const declared = membersOf(inputs);
  // A new address counts as a new host.
  const removed = mayExist(prior, "address", membersOf).filter(({ address }) =>
    declared.every((member) => member.address !== address),
  );
  const workers = mayExist(prior, "nodeName", (each) => Object.values(each.ahead ?? {}));
  return {
    cluster: clusterOrPlaceholder(cluster),
    identity: await identityOrPlaceholder(call, identity, cluster.name),
    hosts: declared.map(({ host }) => withFormerHooks(host, prior?.lastCompleted.hosts[host.name])),
    removed: removed.map(({ host }) => host),
    drains: Object.fromEntries(
      [...removed, ...declared].map(({ host, ownDrain }) => [host.name, ownDrain ?? drain]),
    ),
    ahead: toReachableHosts(ahead),
    // Their WorkerNode resources drain them and check their volumes before removing them.
    leavingNodes: workers.map(({ nodeName }) => nodeName),
    windows: cluster.controlPlane?.schedulable === true ? windows : [],
    exists: prior?.outputs.kubeconfig !== undefined,
    ...(prior && { keepsFormer: trustsPreviousCas(inputs, prior), recorded: prior.outputs.data }),
    ...pickDefined(inputs, ["allowNewCluster"]),
  };
}

function membersOf({ hosts, hostDrains = {} }: ControlPlaneInputs) {
  return toReachableHosts(hosts).map((host) => ({
    host,
    address: host.nodeAddress,
    ownDrain: hostDrains[host.name],
  }));
}

function renewal(
  { name: host, endpoint }: Cluster,
  outputs: Partial<ControlPlaneOutputs>,
  withinMs = renewBeforeMs,
): Drifting["pending"] {
  // Earlier releases kept the former kubeconfig when a change of the endpoint needed a second run.
  const server = firstServer(outputs.kubeconfig ?? "");
  if (server !== undefined && !Object.values(clientServers(endpoint, host)).includes(server))
    return [{ host, what: `replace the admin kubeconfig, which still names ${server}` }];
  const expires = clientCertificate(outputs.kubeconfig ?? "")?.validToDate.toISOString() ?? outputs.expires;
  if (expires !== undefined && Date.parse(expires) - Date.now() > withinMs) return [];
  return [{ host, what: "renew the admin kubeconfig" }];
}

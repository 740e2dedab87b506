import { isDeepStrictEqual } from "node:util";
import {
  clientCertificate,
  firstServer,
  renewedWithIdentity,
} from "../../../bootstrap/api/admin-credential.ts";
import type {
  ApplyControlPlane,
  ControlPlaneState,
  ReachableHost,
  Restore,
} from "../../../bootstrap/host/operation.ts";
import type { HostedData, HostedRequest } from "../../../bootstrap/hosted/context.ts";
import { renewBeforeMs, renewOnUpgradeMs } from "../../../bootstrap/identity/leaves.ts";
import type { HeldCluster } from "../../../bootstrap/lease/run-leases.ts";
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
  clusterAccessOf,
  clusterOrPlaceholder,
  identityOrPlaceholder,
  previewsStart,
  toReachableHosts,
  withFormerHooks,
  startedHosts,
} from "../hosts/hosts.ts";
import { type Joining, recordingJoins } from "../clusters/joins.ts";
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
    const before = { exists: false, removed: [] };
    return { outputs: await recordingJoins(call, undefined, (watched) => apply(watched, inputs, before)) };
  },
  async update(call, inputs, prior) {
    if (previewsStart(call, startedHosts(inputs.hosts, prior.inputs.hosts))) return {};
    const kubeconfig = await usableKubeconfig(inputs, prior);
    // A removed host may still be the only one that runs the cluster. Before a restore, it is considered lost.
    const former = { ...prior.lastCompleted.hosts, ...prior.inputs.hosts };
    const hosts = { ...(inputs.restore ? {} : former), ...inputs.hosts };
    const held =
      kubeconfig === undefined
        ? call
        : await withClusterLease(call, leaseTarget({ ...inputs, hosts }, kubeconfig));
    // A restore replaces the Lease with the snapshot's, which looks like a takeover. The hosts' locks keep other runs out meanwhile.
    if (inputs.restore && !call.operation.preview) await call.backend.leases.release(inputs.clusterId);
    const before = {
      exists: kubeconfig !== undefined,
      removed: removedHosts(inputs, prior),
      keepsFormer: trustsPreviousCas(inputs, prior),
      recorded: prior.outputs.data,
      ...(inputs.restore && { leavingNodes: previousWorkers(prior) }),
    };
    const changed = await recordingJoins(
      inputs.restore ? call : held,
      inputs.allowNewCluster === true ? undefined : prior.outputs,
      (watched) => apply(watched, withRemovedDrains(inputs, prior), before, prior.lastCompleted.hosts),
    );
    // The rest of a preview logs in with this output, and the update stores another.
    const isStandIn = call.operation.preview && kubeconfig !== prior.outputs.kubeconfig;
    return isStandIn ? { kubeconfig: String(kubeconfig) } : changedOutputs(inputs, prior, changed);
  },
  async read(call, prior) {
    const { inputs, outputs } = prior;
    const exists = outputs.kubeconfig !== undefined;
    const before = {
      exists,
      removed: removedHosts(inputs, prior),
      keepsFormer: trustsPreviousCas(inputs, prior),
      recorded: outputs.data,
    };
    const request = { ...(await requestOf(call, inputs, before.removed)), ...before, ...knownAdmin(prior) };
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
  prior: Prior<ControlPlaneInputs, ControlPlaneOutputs>,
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
  { outputs: { kubeconfig } }: Prior<ControlPlaneInputs, ControlPlaneOutputs>,
): Promise<string | undefined> {
  return kubeconfig && identity ? renewedWithIdentity(kubeconfig, identity) : kubeconfig;
}

function leaseTarget(
  { cluster, clusterId = "", hosts }: ControlPlaneInputs,
  kubeconfig: string,
): HeldCluster {
  const known = clusterOrPlaceholder(cluster);
  return { name: known.name, clusterId, access: clusterAccessOf(known, kubeconfig, hosts) };
}

/** Whether the previous admin kubeconfig still works, so that no dependent resource has to change. */
function keepsAccess(
  { cluster }: ControlPlaneInputs,
  { outputs, lastCompleted }: Prior<ControlPlaneInputs, ControlPlaneOutputs>,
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
function knownAdmin(
  prior: Prior<ControlPlaneInputs, ControlPlaneOutputs>,
): Pick<Parameters<ApplyControlPlane>[1], "admin"> {
  const { kubeconfig = "", expires = "" } = prior.outputs;
  const isGood = keepsAccess(prior.inputs, prior) && !trustsPreviousCas(prior.inputs, prior);
  return isGood ? { admin: { kubeconfig, expires } } : {};
}

/** Whether the previous CAs must remain in use, because the stored kubeconfig trusts only them. */
function trustsPreviousCas(
  { identity }: ControlPlaneInputs,
  { outputs: { caCertificate = "" } }: Prior<ControlPlaneInputs, ControlPlaneOutputs>,
): boolean {
  return identity !== undefined && !caCertificate.startsWith(identity.ca.certificate);
}

/** A new recovery key needs an update, because the hosts add its envelope to their snapshots. */
function getsRecoveryKey(parts: Change["parts"], kind: Change["kind"]): boolean {
  return parts.join() === (kind === "add" ? "identity,recovery" : "identity,recovery,key");
}

/** The nodes that have a WorkerNode resource, which drains them and checks their volumes before removing them. */
function previousWorkers({
  inputs,
  lastCompleted,
}: Prior<ControlPlaneInputs, ControlPlaneOutputs>): string[] {
  return Object.values({ ...lastCompleted.ahead, ...inputs.ahead }).map(({ nodeName }) => nodeName);
}

/**
 * Hosts that an earlier run declared, even an interrupted one, and this run does not. A new address counts as a new
 * host.
 */
function removedHosts(
  { hosts }: ControlPlaneInputs,
  { inputs, lastCompleted }: Prior<ControlPlaneInputs, ControlPlaneOutputs>,
): readonly ReachableHost[] {
  const addresses = new Set(Object.values(hosts).map(({ nodeAddress }) => nodeAddress));
  const before = [...toReachableHosts(lastCompleted.hosts), ...toReachableHosts(inputs.hosts)];
  const gone = before.filter(({ nodeAddress }) => !addresses.has(nodeAddress));
  return [...new Map(gone.map((host) => [host.nodeAddress, host])).values()];
}

/** A removed host is drained with the policy that it was last declared with, or else with the control plane's current one. */
function withRemovedDrains(
  inputs: ControlPlaneInputs,
  { inputs: tried, lastCompleted }: Prior<ControlPlaneInputs, ControlPlaneOutputs>,
): ControlPlaneInputs {
  // A failed removal was attempted without the host.
  const earlier = Object.entries(lastCompleted.hostDrains ?? {}).filter(([name]) => !(name in tried.hosts));
  const removed = [...earlier, ...Object.entries(tried.hostDrains ?? {})].filter(
    ([name]) => !(name in inputs.hosts),
  );
  return { ...inputs, hostDrains: { ...Object.fromEntries(removed), ...inputs.hostDrains } };
}

function drainsOf(
  { hosts, drain = {}, hostDrains = {} }: ControlPlaneInputs,
  removed: readonly ReachableHost[] = [],
): Record<string, DrainPolicy> {
  const names = [...Object.keys(hosts), ...removed.map(({ name }) => name)];
  return Object.fromEntries(names.map((name) => [name, hostDrains[name] ?? drain]));
}

async function apply(
  call: Call,
  inputs: ControlPlaneInputs,
  before: Pick<HostedRequest, "exists" | "removed" | "keepsFormer" | "leavingNodes" | "recorded">,
  former: ControlPlaneInputs["hosts"] = {},
): Promise<Partial<ControlPlaneOutputs>> {
  const { operation } = call;
  const { restore } = inputs;
  const declared = await requestOf(call, inputs, before.removed);
  const hosts = declared.hosts.map((host) => withFormerHooks(host, former[host.name]));
  const request = { ...declared, hosts, ...before, ...(restore && { restore }) };
  const watch = new ExpiryWatch(call);
  const state: ControlPlaneState & Pick<ControlPlaneOutputs, "data"> = await (
    await operationsOf(call, inputs)
  ).applyControlPlane(watch.operation, request);
  if (operation.preview) return {};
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

/** The code for hosted control planes is loaded on demand. */
async function operationsOf(
  { backend }: Call,
  { cluster: { hosted }, on, pods }: ControlPlaneInputs,
): Promise<Pick<Bootstrap, "applyControlPlane" | "pendingControlPlane">> {
  if (hosted === undefined || on === undefined || pods === undefined) return backend.bootstrap;
  const { applyHostedControlPlane, pendingHostedControlPlane } =
    await import("../../../bootstrap/hosted/index.ts");
  const complete = (request: Parameters<ApplyControlPlane>[1]): HostedRequest => ({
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

async function requestOf(
  call: Call,
  inputs: ControlPlaneInputs,
  removed: readonly ReachableHost[] | undefined,
): Promise<Parameters<ApplyControlPlane>[1]> {
  const { cluster, identity, hosts, allowNewCluster, ahead = {}, windows = [] } = inputs;
  return {
    cluster: clusterOrPlaceholder(cluster),
    identity: await identityOrPlaceholder(call, identity, cluster.name),
    hosts: toReachableHosts(hosts),
    ahead: toReachableHosts(ahead),
    drains: drainsOf(inputs, removed),
    windows: cluster.controlPlane?.schedulable === true ? windows : [],
    ...(allowNewCluster === undefined ? {} : { allowNewCluster }),
  };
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

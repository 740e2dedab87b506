import { accessThrough } from "../../../bootstrap/core/api/cluster-api.ts";
import type { ControlPlaneState } from "../../../bootstrap/core/host/operation.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import { anyText, flag, record } from "../../../internal/validation/schema.ts";
import { withArtifacts } from "../core/artifacts.ts";
import type { Change } from "../core/changes.ts";
import {
  keepsAccess,
  knownAdmin,
  pendingRenewal,
  usableKubeconfig,
} from "../cluster-rules/admin-kubeconfig.ts";
import { ExpiryWatch, warnOfExpiry } from "../cluster-rules/certificate-expiry.ts";
import { withClusterLease } from "../cluster-rules/cluster-lease.ts";
import type {
  ControlPlaneInputs,
  ControlPlaneOutputs,
  PriorControlPlane,
} from "../cluster-rules/control-plane-properties.ts";
import { type ControlPlaneRequest, operationsOf, requestOf } from "../cluster-rules/control-plane-request.ts";
import { hostClusterSchema, isHostClusterAccess } from "../cluster-rules/host-cluster.ts";
import { previewsStart, startedHosts } from "../hosts/hosts.ts";
import { recordingJoins } from "../cluster-rules/joins.ts";
import { possibleInputs } from "../core/prior.ts";
import type { Call, Resource } from "../core/resource.ts";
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
      isGenerationRemoved(parts, kind) ||
      asksForNoRepair(parts, kind),
    replaces: (parts) => parts[0] === "clusterId",
  },
  inputs: resourceInputs(
    { cluster: clusterSchema, hosts: hostsSchema, clusterId: nonEmptyText, identity: anyObject },
    {
      generations: anyObject,
      ahead: record(anyText, hostSchema),
      drain: drainPolicySchema,
      hostDrains: record(anyText, drainPolicySchema),
      restore: resourceInputs({}, { snapshot: nonEmptyText }),
      allowNewCluster: flag,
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
    warnOfFirstGenerations(call, inputs, prior);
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
    const pending = [...found, ...pendingRenewal(inputs.cluster, outputs)];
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

async function withLease(
  call: Call,
  { clusterId = "", restore }: ControlPlaneInputs,
  { cluster, hosts, removed = [] }: ControlPlaneRequest,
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

/** The state of an earlier release has no `generations`, and removing a host's `generation` leaves it as it is. */
function asksForNoRepair(parts: Change["parts"], kind: Change["kind"]): boolean {
  return parts[0] === "generations" && (kind === "delete" || (kind === "add" && parts.length === 1));
}

function warnOfFirstGenerations(
  { warn }: Call,
  { generations = {} }: ControlPlaneInputs,
  prior: PriorControlPlane,
): void {
  if (possibleInputs(prior).some((each) => each.generations !== undefined)) return;
  for (const host of Object.keys(generations))
    warn(
      `${host}: this run only records its generation, which earlier releases of keelson ignored. To repair the host, change it again afterwards`,
    );
}

/** A new recovery key needs an update, because the hosts add its envelope to their snapshots. */
function getsRecoveryKey(parts: Change["parts"], kind: Change["kind"]): boolean {
  return parts.join() === (kind === "add" ? "identity,recovery" : "identity,recovery,key");
}

async function apply(
  call: Call,
  inputs: ControlPlaneInputs,
  request: ControlPlaneRequest,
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

function certificateHolders({ cluster: { hosted }, hosts }: ControlPlaneInputs): readonly string[] {
  return hosted ? [hosted.on] : Object.keys(hosts);
}

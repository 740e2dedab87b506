import type { Cluster, ClusterHost } from "../../../clusters/cluster.ts";
import type { HostFacts } from "../../../clusters/facts.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { parallel } from "../../../internal/waiting/parallel.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { apiServerNames } from "../../core/api/api-names.ts";
import type { ClusterApi } from "../../core/api/cluster-api.ts";
import { supplyFor } from "../../host-config/artifacts/supply.ts";
import { findSnapshot, type FoundSnapshot } from "../backup/find-snapshot.ts";
import { chooseInitHost } from "./choose-init-host.ts";
import { requireSameApiPort } from "./fixed-port.ts";
import { validateHosts } from "./skipped-hosts.ts";
import { awaitsRepair } from "./repair-hosts.ts";
import { viewAfterReset } from "../../nodes/reset/after-reset.ts";
import { isUnreachable, needingAllHosts, ofUnhealthyHost } from "../../core/host/defer.ts";
import { candidatesOf } from "./init-candidates.ts";
import { chooseRestoreHost } from "./restore.ts";
import { generationForNewMembers, temporaryEndpoint, lineageOf } from "./lineage.ts";
import { inspectLeavingHosts } from "./leaving-hosts.ts";
import type { LeavingHost } from "./leaving-hosts.ts";
import type { Lineage } from "../etcd/host-state.ts";
import { blankFacts } from "../../inspection/facts/blank.ts";
import { declaredRequest, factsRequest, gatherFacts } from "../../inspection/facts/gather.ts";
import { modesRequest } from "../../security/hardening/file-modes.ts";
import { withHostLock } from "../../core/lease/host-lock.ts";
import { caHashes } from "../../security/identity/bundle.ts";
import { earliestExpiry } from "../../security/identity/expiry.ts";
import { validateTarget } from "../../inspection/preflight/validate-target.ts";
import { settleUnits } from "../../nodes/reset/settle-units.ts";
import type { Operation, ReachableHost } from "../../core/host/operation.ts";
import type { PlanTarget } from "../../phases/plan/run-plan.ts";
import type { ControlPlaneView } from "../../core/host/view.ts";
import { asAdopted } from "../../inspection/facts/adoption.ts";
import type {
  ControlPlaneContext,
  ControlPlaneHost,
  ControlPlaneHostView,
  ControlPlaneRequest,
} from "./context.ts";

/** How the cluster's API and hosts are queried. */
export interface ControlPlaneAccess {
  readonly client: KubeClient;
  readonly api: ClusterApi;
  /** Gathers the facts of one host. @default - over its SSH connection */
  readonly look?: typeof gatherControlPlaneFacts;
}

/**
 * Gathers the facts of all declared hosts in parallel, and validates each host and the set as a whole. Changes nothing.
 *
 * @throws ProblemsError if a host fails its preflight checks or the cluster may exist elsewhere; KeelsonError
 * KEELSON_HOST_UNREACHABLE if all hosts are unreachable
 */
export async function inspectControlPlane(
  operation: Operation,
  request: ControlPlaneRequest,
  { client, api, look: read = gatherControlPlaneFacts }: ControlPlaneAccess,
): Promise<ControlPlaneContext> {
  const { cluster, identity, removed = [] } = request;
  const look: typeof read = async (...asked) => asAdopted(await read(...asked), identity.clusterId);
  const [seen, leaving] = await Promise.all([
    inspectDeclaredHosts(operation, request, look),
    inspectLeavingHosts(operation, removed, (withTimeout, host) => look(withTimeout, host, cluster)),
  ]);
  const all = [...seen, ...leaving].map(({ facts }) => facts);
  const ownCa = caHashes(identity.ca.certificate);
  // A ready API server may belong to another cluster. The preflight check explains that better than a TLS error would.
  const serving = all
    .filter((facts) => facts !== undefined)
    .filter(({ kubernetes }) => kubernetes.apiReady && ownCa.includes(kubernetes.caSha256 ?? ""));
  await requireLogins(operation, seen, serving.length > 0 && request.restore === undefined ? api : undefined);
  const snapshot = await snapshotToRestore(operation, request, [...seen, ...leaving]);
  // During a restore, the data on the hosts is outdated, and so is any API server that serves it.
  const isApiAvailable = serving.length > 0 && snapshot === undefined;
  if (isApiAvailable) requireSameApiPort(cluster, serving);
  const lineage = lineageOf(identity, all, snapshot !== undefined);
  const entrance = temporaryEndpoint(request, lineage, seen, leaving);
  const coming = {
    generation: generationForNewMembers(lineage, all),
    ...(entrance && { entrance }),
    snapshot,
  };
  const reachable = seen.filter(({ facts }) => facts !== undefined).map(({ host }) => host);
  const inspection = { operation, request, client, api, look, reachable, isApiAvailable, ownCa, coming };
  const declared = await Promise.all(seen.map((found) => toControlPlaneHost(inspection, found)));
  // The choice of a host for a new cluster or a restore must not fall on one that is skipped.
  const hosts = validateHosts(isApiAvailable ? operation : needingAllHosts(operation), declared);
  const initHost = snapshot
    ? chooseRestoreHost(request, seen, snapshot)
    : await findInitHost(operation, request, lineage, seen, leaving);
  const found = { operation, request, client, api, hosts, leaving, isApiAvailable, snapshot, initHost };
  // Once a cluster is initialized, all data that is already on the hosts belongs to an earlier generation.
  return {
    ...found,
    lineage: initHost === undefined ? lineage : { ...lineage, generation: coming.generation },
  };
}

interface InspectedHost {
  readonly host: ReachableHost;
  readonly facts: HostFacts | undefined;
  readonly connectionError: unknown;
}

async function snapshotToRestore(
  operation: Operation,
  { cluster, identity, fullIdentity = identity, restore }: ControlPlaneRequest,
  seen: readonly HostWithFacts[],
): Promise<FoundSnapshot | undefined> {
  const hosts = seen.flatMap(({ host, facts }) => (facts === undefined ? [] : [host]));
  return restore && (await findSnapshot(operation, { cluster, identity: fullIdentity, restore, hosts }));
}

function inspectDeclaredHosts(
  operation: Operation,
  { hosts, cluster }: ControlPlaneRequest,
  look: typeof gatherControlPlaneFacts,
): Promise<readonly InspectedHost[]> {
  const options = { what: reading, where: nameOf, signal: operation.signal };
  return parallel(hosts, options, async (host): Promise<InspectedHost> => {
    try {
      return {
        host,
        facts: await settledFacts(operation, host, () => look(operation, host, cluster)),
        connectionError: undefined,
      };
    } catch (error) {
      if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
      return { host, facts: undefined, connectionError: error };
    }
  });
}

const reading = "read the current state of the control plane hosts";

/**
 * A host that responds but cannot be read is skipped only if its Node is down too. Otherwise the program may have the
 * wrong credentials. At least one host must have been read.
 */
async function requireLogins(
  { signal, onDeferred }: Operation,
  seen: readonly InspectedHost[],
  api: ClusterApi | undefined,
): Promise<void> {
  const failed = seen.filter(({ facts, connectionError }) => !facts && !isUnreachable(connectionError));
  const options = { what: reading, where: ({ host }: InspectedHost) => host.name, signal };
  await parallel(failed, options, async ({ host, connectionError }) => {
    if (onDeferred === undefined || (await api?.node(host.nodeName))?.ready !== false) throw connectionError;
    ofUnhealthyHost(connectionError);
  });
  if (seen.every(({ facts }) => facts === undefined)) throw seen[0]?.connectionError;
}

async function findInitHost(
  operation: Operation,
  request: ControlPlaneRequest,
  lineage: Lineage,
  seen: readonly InspectedHost[],
  leaving: readonly LeavingHost[],
): Promise<string | undefined> {
  const all = [
    ...seen.map(({ host, facts }) => ({ host, facts, runner: runnerOf(operation, host), leaves: false })),
    ...leaving.map(({ host, facts, runner }) => ({ host, facts, runner, leaves: true })),
  ];
  return chooseInitHost(request, await candidatesOf(operation, lineage, all), lineage.generation);
}

type HostWithFacts = Pick<InspectedHost, "host" | "facts">;

/** Units that a killed run left running may still change the host, so the facts are gathered again after they stop. */
async function settledFacts(
  operation: Operation,
  host: ReachableHost,
  look: () => Promise<HostFacts>,
): Promise<HostFacts> {
  const facts = await look();
  const runner = runnerOf(operation, host);
  if (runner === undefined || operation.preview || facts.running.length === 0) return facts;
  await withHostLock(runner, operation.signal, () => settleUnits(runner, facts, operation));
  return look();
}

/** Gathers the facts of one control plane host over SSH. */
export async function gatherControlPlaneFacts(
  operation: Operation,
  host: ReachableHost,
  cluster: Cluster,
): Promise<HostFacts> {
  const runner = runnerOf(operation, host);
  if (runner === undefined) return blankFacts(host);
  const wanted = factsRequest("controlPlane", await operation.bundle(cluster.kubernetes, { cluster }));
  return gatherFacts(
    runner,
    {
      ...wanted,
      ...declaredRequest(host),
      ...modesRequest(cluster, "controlPlane"),
      folders: cluster,
      network: cluster.network,
    },
    operation.signal,
  );
}

interface InspectionContext extends Required<ControlPlaneAccess> {
  readonly operation: Operation;
  readonly request: ControlPlaneRequest;
  /** The declared hosts that are reachable. */
  readonly reachable: readonly ReachableHost[];
  readonly isApiAvailable: boolean;
  readonly ownCa: readonly string[];
  /** The values that joining hosts are given. */
  readonly coming: Pick<ControlPlaneView, "generation" | "entrance" | "snapshot">;
}

async function toControlPlaneHost(
  inspection: InspectionContext,
  { host, facts, connectionError }: InspectedHost,
): Promise<ControlPlaneHost> {
  const { operation, request, client, api, isApiAvailable, ownCa, coming } = inspection;
  const { cluster, identity, drains = {}, windows = [] } = request;
  const fixed = {
    host,
    cluster,
    clusterId: identity.clusterId,
    owner: operation.owner,
    hostGeneration: request.generations?.[host.name],
    caCertificate: identity.ca.certificate,
    identity,
    ...coming,
    api,
    client,
    drain: drains[host.name] ?? {},
    windows,
    apiNames: apiServerNames(cluster, request.hosts),
    peers: Object.fromEntries(request.hosts.map((peer) => [peer.name, peer.nodeAddress])),
  };
  const withNode = async (seen: HostFacts): Promise<ControlPlaneHostView> => {
    const { apiReady, caSha256 } = seen.kubernetes;
    const ends = earliestExpiry(seen);
    if (ends !== undefined) operation.onExpiry?.(host.name, ends);
    const isServed = isApiAvailable || (apiReady && ownCa.includes(caSha256 ?? ""));
    const supply = await supplyFor(operation, {
      cluster,
      host,
      facts: seen,
      controlPlane: inspection.reachable,
    });
    return { ...fixed, ...supply, facts: seen, node: isServed ? await api.node(host.nodeName) : undefined };
  };
  const runner = runnerOf(operation, host);
  const target: PlanTarget<ControlPlaneHostView> = {
    host: host.name,
    runner,
    gather: async () => withNode(await inspection.look(operation, host, cluster)),
    gatherNode: ({ facts: seen }) => withNode(seen),
    validate: (view, steps) => {
      const isRestore = request.restore !== undefined;
      const isInspected = request.repairs?.includes(host.name) === true;
      validateTarget(operation, view, steps, { caSha256: ownCa, isRestore, isInspected });
    },
  };
  const found = { host, runner, target, view: facts && (await withNode(facts)), connectionError };
  if (found.view === undefined || !awaitsRepair(request, host, found.view.facts)) return found;
  if (isApiAvailable || (request.restore === undefined && request.allowNewCluster !== true))
    return {
      ...found,
      view: await viewAfterReset(found.view, runner, operation.signal),
      beforeRepair: found.view,
    };
  const message =
    "is not reset for its new generation, because this run may replace etcd's data on every host";
  operation.onWarning?.({ host: host.name, message });
  return found;
}

function runnerOf({ pool }: Operation, { name, connection }: ReachableHost): Runner | undefined {
  return connection && pool.get(name, connection);
}

function nameOf({ name }: ClusterHost): string {
  return name;
}

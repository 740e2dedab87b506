import type { ApplyControlPlane } from "../../../bootstrap/core/host/operation.ts";
import type { HostedRequest } from "../../../bootstrap/control-plane/hosted/context.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import type { Bootstrap } from "../core/backend.ts";
import { trustsPreviousCas } from "./admin-kubeconfig.ts";
import type { ControlPlaneInputs, PriorControlPlane } from "./control-plane-properties.ts";
import { currentHostCluster } from "./host-cluster.ts";
import {
  clusterOrPlaceholder,
  identityOrPlaceholder,
  startedHosts,
  toReachableHosts,
  withFormerHooks,
} from "../hosts/hosts.ts";
import { mayExist, possibleInputs } from "../core/prior.ts";
import type { Call } from "../core/resource.ts";

export type ControlPlaneRequest = Parameters<ApplyControlPlane>[1] & Pick<HostedRequest, "recorded">;

/** The request for a read, a preview or an update. It has no `restore`, which a read must not repeat. */
export async function requestOf(
  call: Call,
  inputs: ControlPlaneInputs,
  prior?: PriorControlPlane,
): Promise<ControlPlaneRequest> {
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
    established: prior ? establishedHosts(inputs, prior) : [],
    repairs: prior ? hostsToRepair(inputs, prior) : [],
    generations: Object.fromEntries(declared.map(({ host }) => [host.name, generationOf(inputs, host.name)])),
    ahead: toReachableHosts(ahead),
    // Their WorkerNode resources drain them and check their volumes before removing them.
    leavingNodes: workers.map(({ nodeName }) => nodeName),
    windows: cluster.controlPlane?.schedulable === true ? windows : [],
    exists: prior?.outputs.kubeconfig !== undefined,
    keepsFormer: prior !== undefined && trustsPreviousCas(inputs, prior),
    recorded: prior?.outputs.data,
    ...pickDefined(inputs, ["allowNewCluster"]),
  };
}

/** The operations that take the request: those for hosts, or those for a hosted control plane. */
export async function operationsOf(
  call: Call,
  { cluster: { hosted }, on, pods }: ControlPlaneInputs,
): Promise<Pick<Bootstrap, "applyControlPlane" | "pendingControlPlane">> {
  if (hosted === undefined || on === undefined || pods === undefined) return call.backend.bootstrap;
  const { applyHostedControlPlane, pendingHostedControlPlane } = await call.backend.hosted();
  const complete = (request: ControlPlaneRequest): HostedRequest => ({
    ...request,
    cluster: { ...request.cluster, hosted },
    on: currentHostCluster(call, on),
    pods,
  });
  return {
    applyControlPlane: (operation, request) => applyHostedControlPlane(operation, complete(request)),
    pendingControlPlane: (operation, request) => pendingHostedControlPlane(operation, complete(request)),
  };
}

/** The hosts that the last completed update had too, except those whose machines this run starts. */
function establishedHosts({ hosts }: ControlPlaneInputs, { lastCompleted }: PriorControlPlane): string[] {
  const started = startedHosts(hosts, lastCompleted.hosts);
  return Object.keys(hosts).filter(
    (name) => lastCompleted.hosts[name]?.nodeAddress === hosts[name]?.nodeAddress && !started.includes(name),
  );
}

/** The hosts with a new `generation`. Earlier releases ignored it, so the first that the state sees asks for nothing. */
function hostsToRepair(inputs: ControlPlaneInputs, prior: PriorControlPlane): string[] {
  const before = possibleInputs(prior).find(({ generations }) => generations !== undefined);
  if (before === undefined) return [];
  return Object.keys(inputs.hosts).filter(
    (name) => name in before.hosts && !["", generationOf(before, name)].includes(generationOf(inputs, name)),
  );
}

function generationOf({ generations }: ControlPlaneInputs, host: string): string {
  return String(generations?.[host] ?? "");
}

function membersOf({ hosts, hostDrains = {} }: ControlPlaneInputs) {
  return toReachableHosts(hosts).map((host) => ({
    host,
    address: host.nodeAddress,
    ownDrain: hostDrains[host.name],
  }));
}

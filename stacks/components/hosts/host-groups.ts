// Turns the control plane hosts and the pools of a program into the hosts of a cluster's resources.
import { renamed } from "../../../internal/validation/renamed.ts";
import * as pulumi from "@pulumi/pulumi";
import { poolLabel } from "../../../bootstrap/core/api/node-settings.ts";
import { defaultNetwork } from "../../../clusters/settings/network.ts";
import type { ControlPlaneSettings } from "../../../clusters/settings/control-plane.ts";
import { hostStateSettings } from "../../../clusters/settings/host-state.ts";
import { pickDefined } from "../../../internal/validation/pick-defined.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { mapValues } from "../../sdk/map-values.ts";
import type { HostArgs } from "../../sdk/resources.ts";
import type { BareMetalClusterArgs, ControlPlaneArgs, Pool } from "../cluster-types/bare-metal-args.ts";
import { rejectHostGateway } from "./cloud-network.ts";
import { rejectSharedResources, withFirstBoots } from "./created-hosts.ts";
import { rejectUnsupportedFamilies } from "../cluster-types/dual-stack.ts";
import { type CloudHost, declareMachines, type HostGroup, type Hosts, machinesIn } from "./machines.ts";
import { wavePositions } from "./pool-waves.ts";
import type { SshClusterHosts, SshWorker } from "../cluster-types/ssh-cluster-hosts.ts";

/** The workers of all pools, each with its place in the order of an upgrade. */
export function allWorkers(name: string, args: BareMetalClusterArgs): Record<string, SshWorker> {
  const { pools = {} } = args;
  const upgrades = renamed(args, "rollout", "upgrades", `declare cluster "${name}"`);
  const positions = wavePositions(name, Object.keys(pools), upgrades);
  const workers = Object.entries(pools).map(([key, pool]) =>
    mapValues(workersOf(args, key, pool), (worker) => ({ ...worker, ...positions[key] })),
  );
  return Object.assign({}, ...workers) as Record<string, SshWorker>;
}

/** Declares the cluster's cloud machines, and returns the arguments with them in place of their placeholders. */
export function withMachines(
  args: BareMetalClusterArgs,
  shared: Omit<HostGroup, "name" | "hostName" | "ranges">,
): BareMetalClusterArgs {
  const [machines] = hostsOf(args).flatMap((hosts) => machinesIn(hosts) ?? []);
  rejectHostGateway(shared.cluster, machines?.cloud, args.network);
  rejectUnsupportedFamilies(
    shared.cluster,
    args,
    machines?.cloud && `a cluster on ${machines.cloud} machines`,
  );
  rejectSharedResources(shared.cluster, hostsOf(args));
  const { podCidr, serviceCidr } = { ...defaultNetwork, ...args.network };
  const declared = <
    Group extends Pick<ControlPlaneArgs, "hosts" | "labels" | "taints" | "drain" | "schedulable">,
  >(
    group: Group,
    name: string,
  ): Group => {
    const settings = {
      ...shared,
      name,
      ranges: { podCidr, serviceCidr },
      labels: group.labels,
      taints: group.taints,
      drain: group.drain,
      schedulable: group.schedulable,
      secretGeneration: args.secretGeneration,
      ssh: args.ssh,
      timeoutScale: args.timeoutScale,
    };
    return { ...group, hosts: withFirstBoots(declareMachines(group.hosts, settings), settings) };
  };
  const controlPlane = declared(args.controlPlane, "controlPlane");
  const named = { ...args, controlPlane, pools: mapValues(args.pools ?? {}, declared) };
  if (Object.keys(publicAddresses(named)).length === 0) return named;
  return {
    // Unless the program names an endpoint, the API has a private address that only the nodes can reach.
    ...(typeof controlPlane.endpoint !== "object" && { apiAccess: "ssh" }),
    ...named,
    network: { nodePortAddresses: ["0.0.0.0/0"], ...args.network },
  };
}

/** The taints of each pool of cloud machines, from the arguments that still have their placeholders. */
export function cloudPoolTaints({
  pools = {},
}: Pick<BareMetalClusterArgs, "pools">): NonNullable<SshClusterHosts["poolTaints"]> {
  return Object.values(pools).flatMap(({ hosts, taints = [] }) => (machinesIn(hosts) ? [taints] : []));
}

/** The hosts of the control plane and of each pool. */
export function hostsOf({ controlPlane, pools = {} }: BareMetalClusterArgs): readonly Hosts[] {
  return [controlPlane, ...Object.values(pools)].map(({ hosts }) => hosts);
}

/** The public addresses of the nodes that have one, by node name. */
export function publicAddresses(args: BareMetalClusterArgs): Record<string, pulumi.Output<string>> {
  const found = hostsOf(args)
    .flatMap((hosts) => Object.entries(hosts))
    .flatMap(([key, { nodeName = key, publicAddress }]) =>
      publicAddress === undefined ? [] : [[nodeName, pulumi.output(publicAddress)] as const],
    );
  return Object.fromEntries(found);
}

function workersOf(args: BareMetalClusterArgs, name: string, pool: Pool): Record<string, SshWorker> {
  const labels = { [poolLabel]: name, ...pool.labels };
  return mapValues(pool.hosts, (host: CloudHost, key) => {
    const { generation, drain = pool.drain, cloud } = host;
    return {
      host: toHostArgs(args, key, host, { ...pool, labels }),
      ...(cloud?.isLate && { isLate: true }),
      ...(generation === undefined ? {} : { generation }),
      ...(drain === undefined ? {} : { drain }),
      ...(pool.maxUnavailable === undefined ? {} : { maxUnavailable: maxUnavailableCount(pool) }),
    };
  });
}

/** Converts a percentage to a count. The provider validates any other value with the WorkerNode. */
function maxUnavailableCount({ maxUnavailable = 1, hosts }: Pool): number {
  const [, share] = /^(\d+(?:\.\d+)?)%$/.exec(String(maxUnavailable)) ?? [];
  if (share === undefined) return Number(maxUnavailable);
  return Math.max(1, Math.floor((Object.keys(hosts).length * Math.min(Number(share), 100)) / 100));
}

/** A host as a resource's input, with the settings of its pool or of the control plane. */
export function toHostArgs(
  args: BareMetalClusterArgs,
  key: string,
  host: CloudHost,
  pool: Partial<Pool>,
): HostArgs {
  const isControlPlane = key in args.controlPlane.hosts;
  return {
    role: isControlPlane ? "controlPlane" : "worker",
    nodeName: host.nodeName ?? key,
    nodeAddress: host.nodeAddress ?? host.address,
    labels: { ...pool.labels, ...host.labels },
    taints: [...(pool.taints ?? []), ...(host.taints ?? [])],
    ...mergedSettings(pool, host),
    ...(host.mirror === undefined ? {} : { mirror: host.mirror }),
    ...pickDefined(host, ["machineId"]),
    // The kubelet's own setting takes precedence.
    ...(host.cloud &&
      { ...pool.kubelet, ...host.kubelet }.providerID === undefined && { providerId: host.cloud.providerId }),
    ...(host.cloud && { blockMetadata: host.cloud.blockMetadata }),
    connection: { ...inheritedSsh(args, host), address: host.address, ...host.ssh },
  };
}

/** The machines of a program's own provider are reached as at their first boot, not with the other hosts' port and keys. */
function inheritedSsh({ ssh }: BareMetalClusterArgs, { cloud }: CloudHost): BareMetalClusterArgs["ssh"] {
  return cloud?.isOwnProvider ? {} : ssh;
}

/** What a pool and the control plane pass on to their hosts. */
const hostSettings = ["kubelet", "files", "hooks", ...hostStateSettings] as const;

type Settings = Pick<Pool, (typeof hostSettings)[number]>;

/** Separates the settings of the control plane's hosts from those of its components. */
export function splitControlPlane({
  endpoint: _endpoint,
  hosts: _hosts,
  drain: _drain,
  ...given
}: ControlPlaneArgs): {
  readonly ofHosts: Partial<Pool>;
  readonly settings: ControlPlaneSettings<pulumi.Input<string>>;
} {
  const names = ["labels", "taints", ...hostSettings] as const;
  const others = Object.entries(given).filter(([key]) => names.every((name) => name !== key));
  return { ofHosts: pickDefined(given, names), settings: Object.fromEntries(others) };
}

/** How the control plane's nodes are drained. */
export function controlPlaneDraining(
  name: string,
  args: BareMetalClusterArgs,
): NonNullable<SshClusterHosts["draining"]> {
  const { drain, hosts } = args.controlPlane;
  const { windows } = renamed(args, "rollout", "upgrades", `declare cluster "${name}"`) ?? {};
  const own = Object.entries(hosts).flatMap(([key, host]) =>
    host.drain ? [[key, host.drain] as const] : [],
  );
  return {
    ...(drain && { drain }),
    ...(own.length > 0 && { hostDrains: Object.fromEntries(own) }),
    ...(windows && { windows }),
  };
}

/** The `generation` of the hosts that have one. */
export function generationsOf(hosts: Hosts): NonNullable<SshClusterHosts["generations"]> {
  return Object.fromEntries(
    Object.entries(hosts).flatMap(([key, { generation }]) =>
      generation === undefined ? [] : [[key, generation]],
    ),
  );
}

/** The host's lists are added to the pool's. In a map, the host wins key by key. */
function mergedSettings(pool: Settings, host: Settings): Settings {
  const merged = hostSettings.flatMap((key) => {
    const given: readonly unknown[] = [pool[key], host[key]].filter(Boolean);
    if (given.length === 0) return [];
    if (given.length === 1) return [[key, given[0]]];
    return [[key, given.every(Array.isArray) ? given.flat() : Object.assign({}, ...given)]];
  });
  return Object.fromEntries(merged) as Settings;
}

/** @throws KeelsonError KEELSON_INVALID_INPUT if two groups have a host of the same name */
export function rejectDuplicateHostNames(cluster: string, groups: readonly Hosts[]): void {
  const names = groups.flatMap((hosts) => Object.keys(hosts));
  const shared = names.filter((name, index) => names.indexOf(name) !== index);
  if (shared.length === 0) return;
  const list = [...new Set(shared)].map((name) => `"${name}"`).join(", ");
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot declare cluster "${cluster}": more than one host is named ${list}`,
    { fix: "Give each host a key that is unique across the control plane and all pools" },
  );
}

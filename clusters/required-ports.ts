import type { Cluster, ClusterHost } from "./cluster.ts";
import { apiPortOf } from "./endpoint.ts";
import { metalLbPort, type Tunnel, tunnelOf } from "./settings/pod-network.ts";

/** An inclusive range. A single port has the same first and last. */
export interface PortRange {
  readonly first: number;
  readonly last: number;
}

/** Traffic that some of a cluster's hosts must accept. */
export interface RequiredPort {
  readonly purpose: "Kubernetes API" | "etcd" | "keepalived" | "kubelet" | Tunnel["name"] | "MetalLB";
  readonly protocol: "tcp" | "udp" | "vrrp";
  /** Absent for VRRP, which has no ports. */
  readonly ports?: PortRange;
  /** The hosts that receive it. */
  readonly on: "controlPlanes" | "nodes";
  /** Who sends it. "nodes" includes the control plane hosts. */
  readonly from: "controlPlanes" | "nodes" | "anywhere";
}

export const kubeletPort = 10_250;

/** What the required ports depend on, besides the cluster's settings. */
export interface PortOptions {
  /** Whether MetalLB's speakers run on the nodes. @default false */
  readonly loadBalancer?: boolean;
}

/**
 * All traffic to the hosts themselves that a cluster needs. The scheduler and the controller manager listen only on
 * loopback. Traffic to pods and Services is forwarded, so it has no entry.
 */
export function requiredPorts(
  { endpoint, network }: Pick<Cluster, "endpoint" | "network">,
  { loadBalancer = false }: PortOptions = {},
): readonly RequiredPort[] {
  const amongControlPlanes = { on: "controlPlanes", from: "controlPlanes" } as const;
  const amongNodes = { on: "nodes", from: "nodes" } as const;
  const tunnel = tunnelOf(network);
  const api = portRange(apiPortOf(endpoint));
  const table: readonly (RequiredPort | false)[] = [
    { purpose: "Kubernetes API", protocol: "tcp", ports: api, on: "controlPlanes", from: "anywhere" },
    { purpose: "etcd", protocol: "tcp", ports: portRange(2379, 2380), ...amongControlPlanes },
    // Without VRRP, each control plane host takes the virtual IP.
    endpoint.mode === "vip" && { purpose: "keepalived", protocol: "vrrp", ...amongControlPlanes },
    { purpose: "kubelet", protocol: "tcp", ports: portRange(kubeletPort), ...amongNodes },
    tunnel !== undefined && {
      purpose: tunnel.name,
      protocol: "udp",
      ports: portRange(tunnel.port),
      ...amongNodes,
    },
    // A speaker that is isolated from the others announces addresses that they also announce.
    loadBalancer && { purpose: "MetalLB", protocol: "tcp", ports: portRange(metalLbPort), ...amongNodes },
    loadBalancer && { purpose: "MetalLB", protocol: "udp", ports: portRange(metalLbPort), ...amongNodes },
  ];
  return table.filter((entry) => entry !== false);
}

/** Whether a host with this role is among the senders or receivers that an entry names. */
export function includesRole(group: RequiredPort["from"], role: ClusterHost["role"]): boolean {
  return group !== "controlPlanes" || role === "controlPlane";
}

export function portRange(first: number, last = first): PortRange {
  return { first, last };
}

/** `10250`, or `2379-2380`. */
export function portsText({ first, last }: PortRange, separator = "-"): string {
  return first === last ? String(first) : `${String(first)}${separator}${String(last)}`;
}

import type { Caller, NodePorts, Peer } from "../access.ts";
import { type AllowedPeer, portsOf } from "../network-policy-rules.ts";
import type { Client, InboundPort, Mesh } from "./mesh.ts";
import { trafficMarkOf } from "./marks.ts";
import { numberOf } from "../ports.ts";

/** A workload's allowed ingress. */
export type Callers = readonly AllowedPeer<Caller>[];

/** A workload's allowed egress. */
export type Destinations = readonly AllowedPeer<Peer | NodePorts>[];

/** Returns the peers that may connect to a container port. */
export function callersOf(from: Callers, port: number): readonly Caller[] {
  return [...new Set(from.filter(({ ports }) => ports?.includes(port) ?? true).map(({ peer }) => peer))];
}

/**
 * The tunnel leads to all ports of a pod, past the NetworkPolicy's port numbers. Unless the mesh authorizes clients, it
 * is therefore open only to a peer that may reach all of the workload's ports anyway.
 */
export function mayTunnel(from: Callers, peer: Caller, ports: readonly number[], hasMtls: boolean): boolean {
  return isPods(peer) && (hasMtls || ports.every((port) => callersOf(from, port).includes(peer)));
}

/** Adds the tunnel port to the ingress that may use it. `all` lists the workload's ports. */
export function withTunnel(from: Callers, mesh: Mesh, all: readonly number[], hasMtls: boolean): Callers {
  return from.map(({ peer, ports = all }) => ({
    peer,
    ports: ports.length > 0 && mayTunnel(from, peer, all, hasMtls) ? [...ports, mesh.tunnelPort] : ports,
  }));
}

/** Adds the mesh's control plane and the tunnel port of other pods to restricted egress. */
export function withMeshEgress(to: Destinations, { tunnelPort, controlPlane }: Mesh): Destinations {
  const tunnelled = to.map((each) => {
    const ports = isPods(each.peer) ? (each.ports ?? portsOf(each.peer)?.map(numberOf)) : undefined;
    return ports === undefined ? each : { peer: each.peer, ports: [...ports, tunnelPort] };
  });
  return [...tunnelled, { peer: { namespace: controlPlane.namespace }, ports: controlPlane.ports }];
}

/** Converts a port's NetworkPolicy peers to mesh identities. `own` is the workload's namespace. */
export function clientsOf(peers: readonly Caller[], own: string): InboundPort["clients"] {
  if (peers.includes("anywhere") || peers.includes("cluster")) return "all";
  const clients = peers.flatMap((peer): readonly Client[] => {
    if (typeof peer === "string") return [{ namespace: own, serviceAccount: undefined }];
    if ("cidr" in peer) return [];
    const name = "name" in peer ? peer.name : peer.app;
    return [
      { namespace: peer.namespace ?? own, serviceAccount: trafficMarkOf(peer)?.serviceAccount ?? name },
    ];
  });
  return [...new Map(clients.map((client) => [JSON.stringify(client), client])).values()];
}

/** False for addresses, which have no proxy. */
function isPods(peer: Caller | Peer | NodePorts): peer is Peer {
  return typeof peer === "string" || !("cidr" in peer || "host" in peer || "nodes" in peer);
}

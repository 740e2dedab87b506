import type {
  NetworkPolicyEgressRule,
  NetworkPolicyIngressRule,
  NetworkPolicyPeer,
} from "../kubernetes/types.ts";
import { type Caller, isHost, isWorkload, type NodePorts, type Peer } from "./access.ts";
import { nameLabel } from "../core/identity.ts";
import { trafficMarkOf } from "./mesh/marks.ts";
import { type Listener, policyPorts, type PortNumber } from "./ports.ts";

/** A peer, and the destination ports allowed for it. */
export interface AllowedPeer<P> {
  readonly peer: P;
  /** @default - all ports of the destination */
  readonly ports?: readonly number[] | undefined;
}

/** Adds a peer unless an existing entry already covers it. */
export function addAllowedPeer<P>(openings: AllowedPeer<P>[], added: AllowedPeer<P>): void {
  const isCovered = openings.some(
    ({ peer, ports }) =>
      peer === added.peer &&
      (ports === undefined || (added.ports?.every((port) => ports.includes(port)) ?? false)),
  );
  if (!isCovered) openings.push(added);
}

/** Renders one ingress rule per distinct set of ports. `numbers` lists all container ports, and `listener` has their protocols. */
export function ingressRules(
  openings: readonly AllowedPeer<Caller>[],
  numbers: readonly number[],
  own: string | undefined,
  listener?: Listener,
): readonly NetworkPolicyIngressRule[] {
  const groups = new Map<string, { readonly ports: readonly number[]; readonly peers: Caller[] }>();
  for (const { peer, ports = numbers } of openings) {
    if (ports.length === 0) continue;
    const group = groups.get(ports.join()) ?? { ports, peers: [] };
    groups.set(ports.join(), group);
    group.peers.push(peer);
  }
  return [...groups.values()].map(({ ports, peers }) => {
    const open = { ports: policyPorts(ports, listener) };
    return peers.includes("anywhere")
      ? open
      : { ...open, from: peers.flatMap((peer) => selectPeer(peer, own) ?? []) };
  });
}

/** Renders the egress rules for the peers, plus DNS. */
export function egressRules(
  openings: readonly AllowedPeer<Peer | NodePorts>[],
  own: string | undefined,
): readonly NetworkPolicyEgressRule[] {
  if (openings.some(({ peer }) => peer === "anywhere")) return [{}];
  const rules = openings.flatMap(withGatewayPort).map(({ peer, ports }): NetworkPolicyEgressRule => {
    if (typeof peer === "object" && "nodes" in peer) return nodePortRule(peer);
    const open = ports ?? portsOf(peer);
    const to = selectPeer(peer, own);
    return {
      ...(to && { to: [to] }),
      ...(open && { ports: policyPorts(open, isWorkload(peer) ? peer : {}) }),
    };
  });
  return [dns, ...rules];
}

/** Egress to a service's main port includes the gateway's port for that service, if it has one. */
function withGatewayPort(opening: AllowedPeer<Peer | NodePorts>): readonly AllowedPeer<Peer | NodePorts>[] {
  const { peer, ports } = opening;
  const gateway = trafficMarkOf(peer)?.gatewayPort;
  if (gateway === undefined || !isWorkload(peer) || ports?.includes(peer.port) === false) return [opening];
  return [opening, { peer: gateway.proxies, ports: [gateway.port] }];
}

/**
 * Allows Kubernetes' whole default node port range, because the port is allocated only when the Service is created.
 */
function nodePortRule({ nodes }: NodePorts): NetworkPolicyEgressRule {
  return {
    // A late CIDR is resolved before the object is applied.
    to: nodes.map((cidr) => ({ ipBlock: { cidr: cidr as string } })),
    ports: [{ port: 30_000, endPort: 32_767, protocol: "TCP" }],
  };
}

const dns: NetworkPolicyEgressRule = {
  ports: [
    { port: 53, protocol: "UDP" },
    { port: 53, protocol: "TCP" },
  ],
  to: [
    // On GKE Dataplane V2, NodeLocal DNSCache pods answer instead of kube-dns.
    ...["kube-dns", "node-local-dns"].map((app) => ({
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "kube-system" } },
      podSelector: { matchLabels: { "k8s-app": app } },
    })),
    // The link-local address of NodeLocal DNSCache, on clusters that run it.
    { ipBlock: { cidr: "169.254.20.10/32" } },
  ],
};

/**
 * Returns undefined for a host name, which a NetworkPolicy cannot select. Its ports are then allowed on every address.
 */
function selectPeer(peer: Caller | Peer, own: string | undefined): NetworkPolicyPeer | undefined {
  if (typeof peer === "string") return peer === "namespace" ? { podSelector: {} } : { namespaceSelector: {} };
  if (isHost(peer)) return undefined;
  if ("cidr" in peer) return { ipBlock: { cidr: peer.cidr } };
  const app = "name" in peer ? peer.name : peer.app;
  const given = "name" in peer ? peer.podSelector : undefined;
  const pods = app === undefined ? {} : { podSelector: { matchLabels: given ?? { [nameLabel]: app } } };
  if ("name" in peer && (peer.namespace ?? own) === own) return pods;
  return {
    namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": String(peer.namespace) } },
    ...pods,
  };
}

/** Returns the ports that egress to a peer is limited to, or undefined for all ports. */
export function portsOf(peer: Peer): readonly PortNumber[] | undefined {
  if (typeof peer === "string") return undefined;
  if ("name" in peer) return peer.ports === undefined ? [peer.port] : Object.values(peer.ports);
  if (isHost(peer)) return peer.ports ?? [443];
  return "cidr" in peer ? peer.ports : undefined;
}

// What a failed check says: the two hosts, the port, and the firewall that is the likely cause.
import type { Network } from "../../../clusters/cluster.ts";
import type { RequiredPort } from "../../../clusters/required-ports.ts";
import { describeTunnel, tunnelOf } from "../../../clusters/settings/pod-network.ts";
import type { Problem } from "../../../internal/errors.ts";
import type { Fate, Probe, ProbeHost } from "./packets.ts";

const code = "KEELSON_NETWORK_BLOCKED";

/** Traffic that does not get through. */
export interface NetworkProblem extends Problem {
  /** The names of the hosts at its two ends. The cause may be on either. */
  readonly between: readonly [from: string, to: string];
  /** What a pod of the check has failed at. @default - the probe came from a host */
  readonly step?: PodProbe["kind"] | "start";
}

export interface PortProbe extends Probe {
  readonly required: RequiredPort;
}

export function blockedPort(probe: PortProbe & { readonly fate: Fate }): NetworkProblem {
  const { from, to, protocol, port, required, fate } = probe;
  const traffic =
    protocol === "vrrp" ? "VRRP, IP protocol 112" : `${protocol.toUpperCase()} port ${String(port)}`;
  const [cause, place] = causeOf(fate, from, to);
  const other = {
    VXLAN: `. ${otherTransports}`,
    WireGuard: `. ${otherPort}`,
    keepalived: `. ${otherEndpoint}`,
  }[required.purpose as string];
  return {
    code,
    where: to.name,
    between: [from.name, to.name],
    message: `${traffic} (${required.purpose}) is blocked from ${addressed(from)} to ${addressed(to)}: ${cause}`,
    fix: `Allow ${traffic} from ${from.address} to ${to.address} in ${place}${other ?? ""}`,
  };
}

export function blockedForwarding({ from, to, port }: Probe, { podCidr }: Network): NetworkProblem {
  return {
    code,
    where: to.name,
    between: [from.name, to.name],
    message: `TCP port ${String(port)} (a NodePort) is blocked from ${addressed(from)} to ${addressed(to)}: ${to.name} does not forward the packets to a pod on another node`,
    fix: `Allow forwarding to ${podCidr} in ${firewallOf(to)}. Docker also sets the policy of the FORWARD chain to DROP`,
  };
}

/** Traffic from the check's pod on one host. */
export interface PodProbe {
  readonly kind: "pod" | "large" | "service" | "dns";
  readonly from: ProbeHost;
  /** The host of the pod that should answer. For DNS it is not known, and this is `from`. */
  readonly to: ProbeHost;
  readonly address: string;
  readonly port: number;
}

/** @param unready descriptions of the system pods that may be the cause */
export function failedPodTraffic(
  probe: PodProbe,
  network: Network,
  unready: readonly string[],
): NetworkProblem {
  const { kind, from, to, address } = probe;
  const port = `port ${String(probe.port)}`;
  const policies = "that no NetworkPolicy in kube-system denies the traffic";
  const [what, fix] = {
    pod: [
      `reach a pod on ${addressed(to)} at ${address}, TCP ${port}${carrierOf(network)}`,
      podFix(probe, network),
    ],
    large: [
      `exchange packets of full size with a pod on ${addressed(to)}${carrierOf(network)}: small packets pass and large ones are lost, so the MTU between the hosts is too small`,
      `Restore the MTU of the interfaces, switches and VPNs between ${from.name} and ${to.name}, and remove any firewall rule that drops large packets. If that path cannot carry more, lower network.mtu, and restart the pods`,
    ],
    service: [
      `reach a pod on ${to.name} through a Service at ${address}, TCP ${port}`,
      `Check the log of ${network.proxyMode === "none" ? "your CNI plugin" : "kube-proxy"} on ${from.name}, and that ${firewallOf(from)} allows forwarding from ${podCidrOf(probe, network)}`,
    ],
    dns: [
      `resolve "kubernetes.default.svc.${network.dnsDomain}" at ${address}, UDP ${port}`,
      `Check that CoreDNS runs with \`kubectl get pods --namespace kube-system --selector k8s-app=kube-dns --output wide\`, and ${policies}`,
    ],
  }[kind] as [string, string];
  const message = [`a pod on ${addressed(from)} cannot ${what}`, ...unready].join("; ");
  return { code, where: from.name, between: [from.name, to.name], message, fix, step: kind };
}

/** @param why what the pod's status and events say */
export function stuckPod({ name }: ProbeHost, why: string): NetworkProblem {
  return {
    code: "KEELSON_NODE_NOT_READY",
    where: name,
    between: [name, name],
    step: "start",
    message: `a new pod does not start on this node: ${why}`,
    fix: "Fix the cause that the message or the log names. If there is none, restart containerd and the kubelet on the host, which keeps its pods running",
  };
}

const providerFirewall = "your provider's firewall or security group, and in any router between the hosts";
const otherPort = "Or set network.port to another UDP port";
const otherTransports = `${otherPort}, or network.backend to "host-gw" if the hosts share a layer 2 network`;
const otherEndpoint = 'Or set endpoint to "nodeLocal", which needs no VRRP';

function causeOf(fate: Fate, from: ProbeHost, to: ProbeHost): readonly [cause: string, place: string] {
  if (fate === "network") return [`the packets leave ${from.name} and never arrive`, providerFirewall];
  if (fate === "sender")
    return [`the packets do not leave ${from.name}`, `the outbound rules of ${firewallOf(from)}`];
  if (fate === "somewhere") return ["connections get no answer", `${firewallOf(to)}, in ${providerFirewall}`];
  return [`the packets arrive, and ${to.name} drops them`, firewallOf(to)];
}

function carrierOf(network: Network): string {
  const tunnel = tunnelOf(network);
  return tunnel === undefined ? "" : `, through ${describeTunnel(tunnel)}`;
}

function podCidrOf({ address }: PodProbe, { podCidr, ipv6 }: Network): string {
  return ipv6 && address.includes(":") ? ipv6.podCidr : podCidr;
}

function podFix(probe: PodProbe, network: Network): string {
  const { from, to, address } = probe;
  const forwarding = `Check that ${firewallOf(from)} and ${firewallOf(to)} allow forwarding from and to ${podCidrOf(probe, network)}, and that no cluster-wide network policy denies the traffic`;
  if (network.cni === "none") return `${forwarding}. Open the ports that your CNI plugin needs`;
  if (network.encryption !== undefined)
    return `${forwarding}. On both hosts, \`wg show flannel-wg\` of wireguard-tools should list a recent handshake with the other`;
  if (network.backend === "host-gw")
    return `${forwarding}. host-gw also needs one layer 2 network on which your provider lets pods' addresses pass: otherwise set network.backend to "vxlan"`;
  if (address.includes(":"))
    return `Check that the hosts reach each other's IPv6 addresses on that UDP port, also through ${providerFirewall}. ${forwarding}`;
  return `${forwarding}. On VMware, turn off checksum offload on each host with \`ethtool -K flannel.1 tx-checksum-ip-generic off\`. ${otherTransports}`;
}

function firewallOf({ name, firewall }: ProbeHost): string {
  return `${firewall ?? "nftables or iptables"} on ${name}`;
}

function addressed({ name, address }: ProbeHost): string {
  return `${name} (${address})`;
}

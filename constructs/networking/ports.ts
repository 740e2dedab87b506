import type { NetworkPolicyPort } from "../kubernetes/types.ts";
import { isPlainObject } from "../values/json.ts";

/** A TCP port such as `8080`, or a UDP port such as `"53/udp"`. */
export type PortNumber = number | `${number}/udp`;

/** The ports of a workload by name, and the names of those that use UDP. */
export interface Listener {
  readonly ports?: Readonly<Record<string, number>>;
  readonly udpPorts?: readonly string[];
}

export function isUdp(port: unknown): port is `${number}/udp` {
  return typeof port === "string" && /^\d+\/udp$/.test(port);
}

/** Returns a port's number. An invalid value is returned as it is, so that validation can quote it. */
export function numberOf(port: PortNumber): number {
  return isUdp(port) ? Number.parseInt(port, 10) : port;
}

export function numbersOf(
  ports: Readonly<Record<string, PortNumber>> = {},
): Readonly<Record<string, number>> {
  return Object.fromEntries(Object.entries({ ...ports }).map(([name, port]) => [name, numberOf(port)]));
}

/** Returns the names of the UDP ports in the `port` and `ports` properties of a workload or container. */
export function udpPortsOf(props: object): readonly string[] {
  const { port, ports }: { readonly port?: unknown; readonly ports?: unknown } = props;
  const named = [port, ports].flatMap((each) => (isPlainObject(each) ? Object.entries(each) : []));
  return named.filter(([, each]) => isUdp(each)).map(([name]) => name);
}

export function protocolOf(name: string, udpPorts: readonly string[]): "TCP" | "UDP" {
  return udpPorts.includes(name) ? "UDP" : "TCP";
}

/** Renders the ports of a NetworkPolicy rule. A number has each protocol with which the destination declares it. */
export function policyPorts(
  open: readonly PortNumber[],
  { ports = {}, udpPorts = [] }: Listener = {},
): readonly NetworkPolicyPort[] {
  return [...new Set(open)].flatMap((port): NetworkPolicyPort[] => {
    if (isUdp(port)) return [{ port: numberOf(port), protocol: "UDP" }];
    const names = Object.keys(ports).filter((name) => ports[name] === port);
    const protocols = new Set(names.map((name) => protocolOf(name, udpPorts)));
    return (protocols.size === 0 ? ["TCP" as const] : [...protocols]).map((protocol) => ({ port, protocol }));
  });
}

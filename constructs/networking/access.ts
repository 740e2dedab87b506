import type { ConfigValue } from "../config/source.ts";
import { checkHostName } from "../core/names.ts";
import type { Draft } from "../core/draft.ts";
import type { Late } from "../values/late.ts";
import { isPlainObject } from "../values/json.ts";
import type { PortNumber } from "./ports.ts";

/**
 * The workload's NetworkPolicy rules. If you name another workload as a peer, its NetworkPolicy gets the matching rule
 * too.
 *
 * @example
 * access: { from: [web, { namespace: "reports" }], to: [{ cidr: "203.0.113.7/32", ports: [443] }] }
 * @see https://kubernetes.io/docs/concepts/services-networking/network-policies/
 */
export interface Access {
  /** The peers that may connect to the workload (ingress). @default - all ingress is denied */
  readonly from?: readonly Caller[];
  /** The peers that the workload may connect to (egress). DNS is always allowed. @default - all egress is allowed */
  readonly to?: readonly Peer[];
}

/**
 * A NetworkPolicy peer: another workload, any pod in the same `"namespace"`, any pod in the `"cluster"`, `"anywhere"`,
 * pods in another namespace, a CIDR, or an external host.
 */
export type Peer =
  | AppReference
  | "namespace"
  | "cluster"
  | "anywhere"
  | RemoteApp
  | AddressRange
  | ExternalHost;

/**
 * An ingress peer. It needs no port of its own. Host names are not supported, because a NetworkPolicy sees only source
 * IP addresses.
 */
export type Caller = Exclude<Peer, ExternalHost> | CallerReference;

/** A workload that can be named as the client of another workload. */
export interface CallerReference {
  readonly name: string;
  /** Undefined if the namespace is chosen when the manifests are applied. */
  readonly namespace: string | undefined;
  /** The labels that select its pods, if an operator creates them. @default - `app.kubernetes.io/name` is `name` */
  readonly podSelector?: Readonly<Record<string, string>>;
}

/** A workload with a Service that other constructs can connect or route to. */
export interface AppReference extends CallerReference {
  /** The main container port. */
  readonly port: number;
  /** All container ports by name. @default - only `port` */
  readonly ports?: Readonly<Record<string, number>>;
  /** The names of the ports that use UDP. @default - none */
  readonly udpPorts?: readonly string[];
  /** The Service's ports, keyed by the same names. @default - the container ports */
  readonly servicePorts?: Readonly<Record<string, number>>;
  /** The URL scheme of the main port, such as `http`. @default - unknown */
  readonly scheme?: string | undefined;
  /** Returns more variables for `uses`, such as credentials. `prefix` is the start of their names. @default - none */
  readonly variables?: (prefix: string) => Readonly<Record<string, string | ConfigValue>>;
  /** Allows ingress from a client in the NetworkPolicy of its pods. @default - the policy is managed elsewhere */
  readonly allowFrom?: (peer: Caller, ports?: readonly number[]) => void;
}

/** Selects pods that are deployed outside this app, by namespace and label. */
export interface RemoteApp {
  readonly namespace: string;
  /** The value of the pods' `app.kubernetes.io/name` label. @default - all pods in the namespace */
  readonly app?: string;
}

/** An IP range inside or outside the cluster (`ipBlock`). */
export interface AddressRange {
  /** The range in CIDR notation, such as `203.0.113.0/24`. */
  readonly cidr: string;
  /** The allowed ports, such as `[443, "123/udp"]`. @default - all ports */
  readonly ports?: readonly PortNumber[];
}

/**
 * An external host, by DNS name. A NetworkPolicy cannot match host names, so this allows its ports on every IP
 * address. Use `{ cidr }` to restrict the destination.
 */
export interface ExternalHost {
  /** The DNS name, such as `api.example.com`. */
  readonly host: string;
  /** The allowed ports, such as `[443, "123/udp"]`. @default [443] */
  readonly ports?: readonly PortNumber[];
}

/** The whole node port range on some nodes. The actual port is allocated only when the Service is created. */
export interface NodePorts {
  /** The CIDRs of the nodes. */
  readonly nodes: readonly (string | Late<string>)[];
}

export function isWorkload(peer: Peer | NodePorts): peer is AppReference {
  return typeof peer === "object" && "name" in peer;
}

export function isHost(peer: unknown): peer is ExternalHost {
  return isPlainObject(peer) && "host" in peer;
}

/** Checks a range of addresses. */
export function checkCidr(draft: Draft, fieldPath: string, cidr: unknown): void {
  if (/^([\d.]+|[\da-f:.]+)\/\d{1,3}$/i.test(String(cidr))) return;
  draft.report("invalid-value", fieldPath, {
    message: `${JSON.stringify(cidr)} is not a valid CIDR`,
    fix: 'Use an address and prefix length, such as "203.0.113.0/24"',
  });
}

/** Validates the peers in `access.from` or `access.to`. */
export function checkPeers(draft: Draft, end: keyof Access, peers: readonly unknown[]): void {
  peers.forEach((peer, index) => {
    const path = `access.${end}.${index}`;
    if (isHost(peer) && end === "to") {
      checkHostName(draft, `${path}.host`, peer.host);
      return;
    }
    if (isPlainObject(peer) && "cidr" in peer) {
      checkCidr(draft, `${path}.cidr`, peer["cidr"]);
      return;
    }
    const isPeer =
      typeof peer === "object" && peer !== null
        ? "name" in peer || "namespace" in peer
        : ["namespace", "cluster", "anywhere"].includes(String(peer));
    if (!isPeer) {
      draft.report("invalid-value", path, {
        message: `${JSON.stringify(peer)} is not a valid NetworkPolicy peer`,
        fix: `Use a construct, "namespace", "cluster", "anywhere", {namespace, app}${end === "to" ? ", {host, ports}" : ""} or {cidr, ports}`,
      });
    }
  });
}

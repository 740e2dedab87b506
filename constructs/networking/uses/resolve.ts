import type { AppReference, Peer } from "../access.ts";
import { isPlainObject } from "../../values/json.ts";
import { isLate, type Late } from "../../values/late.ts";
import { clusterSetHost } from "../cluster-set/names.ts";
import { trafficMarkOf } from "../mesh/marks.ts";
import type { Dependency, ExternalService, ImportedService, UsedPort } from "./props.ts";

/** A dependency's address, and the NetworkPolicy peers needed to reach it. */
export interface Resolved {
  readonly host: string | Late<string>;
  readonly port: number;
  readonly scheme: string | undefined;
  readonly peers: readonly { readonly peer: Peer; readonly ports: readonly number[] }[];
}

/** Resolves a dependency's address. A Service's host name includes its namespace, so it works from any namespace. */
export function resolve(dependency: Dependency): Resolved {
  if (isImported(dependency)) return resolveImported(dependency);
  return isExternal(dependency) ? resolveExternal(dependency) : resolveWorkload(portOf(dependency));
}

/** Like `resolve`, but for a client, which reaches a service with `resilience` at the gateway if there is no mesh. */
export function resolveForClient(dependency: Dependency): Resolved {
  const direct = resolve(dependency);
  if (isImported(dependency) || isExternal(dependency)) return direct;
  const { service } = portOf(dependency);
  const gateway = trafficMarkOf(service)?.gatewayPort;
  const isMainPort = direct.peers.some(({ ports }) => ports.includes(service.port));
  return gateway && isMainPort ? { ...direct, host: gateway.host, port: gateway.port } : direct;
}

/** Returns the well-formed dependencies. Validation reports the others. */
export function wellFormedDependencies(uses: unknown): readonly (readonly [string, Dependency])[] {
  if (!isPlainObject(uses)) return [];
  const isReadable = (value: unknown): boolean =>
    typeof value === "object" &&
    value !== null &&
    ("host" in value ||
      "imported" in value ||
      ("service" in value ? typeof value.service === "object" : "name" in value));
  return Object.entries(uses).filter((entry): entry is [string, Dependency] => isReadable(entry[1]));
}

export function isExternal(dependency: Dependency): dependency is ExternalService {
  return "host" in dependency;
}

export function isImported(dependency: Dependency): dependency is ImportedService {
  return "imported" in dependency;
}

/** Expands the shorthand `service` to `{ service }`. */
export function portOf(dependency: AppReference | UsedPort): UsedPort {
  return "service" in dependency ? dependency : { service: dependency };
}

/** Returns the DNS name of a workload's Service. */
export function hostOf({ name, namespace }: AppReference): string {
  return namespace === undefined ? name : `${name}.${namespace}`;
}

function resolveWorkload({ service, port, scheme }: UsedPort): Resolved {
  const { ports = {}, servicePorts = ports } = service;
  const isMain = port === undefined || port === Object.keys(ports)[0];
  const podPort = port === undefined ? service.port : Number(ports[port]);
  const name = port ?? Object.keys(servicePorts)[0];
  return {
    host: hostOf(service),
    port: name === undefined ? podPort : (servicePorts[name] ?? podPort),
    scheme: scheme ?? (isMain ? service.scheme : undefined),
    peers: [{ peer: service, ports: [podPort] }],
  };
}

/** The peers depend on the cluster. See `importedPeers`. */
function resolveImported({ imported, namespace, port, scheme }: ImportedService): Resolved {
  return {
    host: clusterSetHost({ name: imported, namespace }),
    port: port ?? 80,
    scheme: scheme ?? (port === undefined ? "http" : undefined),
    peers: [],
  };
}

function resolveExternal({ host, port, scheme, cidrs }: ExternalService): Resolved {
  const addresses = cidrs ?? addressOf(host);
  const ports = [port];
  const peers: readonly Peer[] = addresses?.map((cidr) => ({ cidr, ports })) ?? [
    { host: isLate(host) ? "" : host, ports },
  ];
  return { host, port, scheme, peers: peers.map((peer) => ({ peer, ports })) };
}

function addressOf(host: string | Late<string>): readonly string[] | undefined {
  if (typeof host !== "string") return undefined;
  if (/^\d+(\.\d+){3}$/.test(host)) return [`${host}/32`];
  return host.includes(":") ? [`${host}/128`] : undefined;
}

// What a workload's variables and arguments say that it connects to. Secrets are not read. Pure.
import { isIP } from "node:net";
import { isDnsName } from "../../../bootstrap/networking/network-check/dns-messages.ts";
import { integer, itemsAt, text } from "../../../internal/kube/model/fields.ts";
import type { Service } from "../../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { allContainers, podTemplateIn } from "../../../internal/kube/model/pod-template.ts";
import { findIn, type Snapshot } from "./snapshot.ts";

export interface Dependency {
  readonly host: string;
  /** @default - the text names none */
  readonly port?: number | undefined;
  /**
   * Whether `X_HOST` and `X_PORT` name it, as `uses` does. Any other address may be a link or an unused default, unless
   * it is that of a Service.
   */
  readonly isCertain: boolean;
  /** Whether its variables say that it has UDP, or its port is one for which that is usual. @default false */
  readonly isUdp?: boolean;
}

/** The addresses in a workload's template. Its pods do not count, because a node can create pods. */
export function dependenciesOf(snapshot: Snapshot, workload: KubeObject): readonly Dependency[] {
  const spec = podTemplateIn(workload)?.spec ?? {};
  const containers = allContainers(spec);
  const ownPorts = containers
    .flatMap((each) => itemsAt(each, "ports"))
    .map((port) => integer(port, "containerPort"));
  const concealed = snapshot.members.find(({ object }) => object === workload)?.concealed ?? [];
  const isPublic = (value: unknown): boolean => !concealed.includes(String(value));
  // Doctor does not know what a name means with the pod's own search domains.
  const isPlain = (host: string): boolean =>
    isIP(host) !== 0 || itemsAt(spec, "dnsConfig.searches").length === 0;
  const found = containers.flatMap((container) => {
    const variables = new Map(
      [...variablesOf(snapshot, workload, container)].filter(([, value]) => isPublic(value)),
    );
    const texts = [...variables.values(), ...itemsAt(container, "command"), ...itemsAt(container, "args")];
    return [
      // A server's own public name and port look the same.
      ...pairsIn(variables).map((pair) => ({
        ...pair,
        isCertain: !ownPorts.includes(pair.port) && isPlain(pair.host),
      })),
      ...texts.filter(isPublic).flatMap((each) => addressesIn(String(each))),
    ];
  });
  const aliases = itemsAt(spec, "hostAliases").flatMap((alias) => itemsAt(alias, "hostnames"));
  const usable = found
    .map((each) => ({ ...each, host: each.host.toLowerCase().replace(/\.$/u, "") }))
    .filter(({ host, port = 1 }) => (isIP(host) || isDnsName(host)) && port > 0 && port < 65_536)
    // An underscore starts the name of an SRV record.
    .filter(({ host }) => !["localhost", ...aliases].includes(host) && !host.startsWith("_"))
    .toSorted((left, right) => Number(left.isCertain) - Number(right.isCertain));
  return [...new Map(usable.map((each) => [`${each.host} ${String(each.port)}`, each])).values()];
}

/**
 * The Service that a name such as `db`, `db.shop.svc` or `db-0.db` leads to from a namespace. "missing" if only a
 * Service could have that name, and undefined for a host outside the cluster.
 */
export function serviceNamed(
  { services }: Snapshot,
  host: string,
  ownNamespace: string | undefined,
  dnsDomain: string,
): Service | "missing" | undefined {
  if (isIP(host)) return services.find(({ spec }) => spec?.clusterIP === host);
  const suffix = [`.svc.${dnsDomain}`, ".svc"].find((each) => host.endsWith(each));
  const labels = host.slice(0, host.length - (suffix?.length ?? 0)).split(".");
  const isQualified = suffix !== undefined;
  const found = [labels, ...(isQualified ? [] : [[...labels, ownNamespace]])].flatMap((all) => {
    const [namespace, name, ...pod] = all.toReversed();
    const service = findIn(services, namespace, name);
    // Only a headless Service has names for its pods.
    return service && pod.length <= Number(isHeadless(service)) ? [service] : [];
  });
  // Another namespace may be named like a top-level domain, such as "dev".
  const isInternal = isQualified || (labels.length === 2 && labels[1] === ownNamespace);
  return found[0] ?? (isInternal ? "missing" : undefined);
}

export function isHeadless(service: Service | undefined): boolean {
  return service?.spec?.clusterIP === "None";
}

function variablesOf(
  { configMaps }: Snapshot,
  { metadata }: KubeObject,
  container: unknown,
): ReadonlyMap<string, string> {
  const dataOf = (name: string): Readonly<Record<string, string>> =>
    findIn(configMaps, metadata.namespace, name)?.data ?? {};
  const imported = itemsAt(container, "envFrom").flatMap((source) =>
    Object.entries(dataOf(text(source, "configMapRef.name"))).map(
      ([name, value]) => [text(source, "prefix") + name, value] as const,
    ),
  );
  const listed = itemsAt(container, "env").map((variable) => {
    const reference = (field: string): string => text(variable, `valueFrom.configMapKeyRef.${field}`);
    return [
      text(variable, "name"),
      dataOf(reference("name"))[reference("key")] ?? text(variable, "value"),
    ] as const;
  });
  return new Map([...imported, ...listed]);
}

function pairsIn(
  variables: ReadonlyMap<string, string>,
): readonly { host: string; port: number; isUdp: boolean }[] {
  return [...variables].flatMap(([name, host]) => {
    const prefix = name.replace(/HOST$/u, "");
    const port = name.endsWith("_HOST") ? variables.get(`${prefix}PORT`) : undefined;
    if (port === undefined || !/^\d+$/u.test(port)) return [];
    // Such as `LOG_PROTOCOL=udp`, or the `LOG_URL` that `uses` makes of a scheme.
    const [, stated] =
      [...variables]
        .map(([other, value]) => other.startsWith(prefix) && /^(udp|tcp)[46]?(?::|$)/iu.exec(value))
        .find((match) => match !== false && match !== null) ?? [];
    const isUdp = stated
      ? stated.toLowerCase() === "udp"
      : /(?:^|_)UDP_/u.test(name) || udpPorts.has(Number(port));
    return [{ host, port: Number(port), isUdp }];
  });
}

/** NTP, SNMP, syslog, RADIUS, Jaeger's agent, StatsD and GELF. Their clients often connect no socket. */
const udpPorts = new Set([123, 161, 162, 514, 1812, 1813, 6831, 6832, 8125, 9125, 12_201]);

/** A URL, whose user and password are left out, or a whole value of the form `host:port`. */
const address =
  /\b([a-z][a-z\d+]*):\/\/(?:\S*@)?([\w.-]+)(?::(\d+))?(?=$|[\s/?#,;"'])|(?:^|^-[\w.-]+=)([a-z][\w.-]*):(\d+)$/giu;
const usualPorts = new Map([
  ["http", 80],
  ["https", 443],
]);

function addressesIn(value: string): readonly Dependency[] {
  // A longer value is a file or a script.
  if (value.length > 2000) return [];
  return [...value.matchAll(address)].flatMap(([, scheme = "", inUrl, urlPort, bare = "", barePort]) => {
    // This is more likely an image and its tag.
    if (Number(barePort) < 80) return [];
    const port = urlPort ?? barePort;
    return [{ host: inUrl ?? bare, port: port ? Number(port) : usualPorts.get(scheme), isCertain: false }];
  });
}

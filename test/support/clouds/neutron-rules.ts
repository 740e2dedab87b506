// What Neutron refuses. The error types are those of neutron-lib's exceptions.
import { inRange, isRange, prefixLength, rangesOverlap } from "./addresses.ts";
import { Refusal, type Values } from "./json-server.ts";

export type Item = Record<string, unknown> & { readonly id: string; readonly kind: string };

export interface FixedIp {
  readonly subnet_id: string;
  readonly ip_address: string;
}

export function neutronError(status: number, type: string, message: string): Refusal {
  return new Refusal(status, { NeutronError: { type, message, detail: "" } });
}

export function fixedIpOf(port: Item | undefined): FixedIp | undefined {
  return (port?.["fixed_ips"] as FixedIp[] | undefined)?.[0];
}

/** The router that has an interface on a subnet. */
export function routerOf(all: readonly Item[], subnetId: unknown): Item | undefined {
  const ports = all.filter((each) => each.kind === "ports" && fixedIpOf(each)?.subnet_id === subnetId);
  return all.find(({ kind, id }) => kind === "routers" && ports.some((port) => port["device_id"] === id));
}

/** Whether a subnet has a router to the external network. */
export function isRouted(all: readonly Item[], subnetId: unknown): boolean {
  return Boolean((routerOf(all, subnetId)?.["external_gateway_info"] as Values | undefined)?.["network_id"]);
}

/** Throws if a new or changed item cannot exist beside the others. */
export function checkItem(item: Item, others: readonly Item[]): void {
  const peers = others.filter(({ kind }) => kind === item.kind);
  for (const key of ["network_id", "security_group_id", "remote_group_id", "port_id", "security_groups"]) {
    for (const id of [item[key] ?? []].flat().filter(Boolean) as string[])
      if (!others.some((each) => each.id === id))
        throw neutronError(404, "NotFound", `${key} ${id} could not be found.`);
  }
  const tags = (item["tags"] ?? []) as string[];
  if (tags.some((tag) => tag.length > 255)) throw invalid("a tag exceeds the maximum length of 255");
  if (item.kind === "subnets") checkSubnet(item, peers);
  if (item.kind === "security-group-rules") checkRule(item, peers);
  if (item.kind === "floatingips" && item["port_id"]) checkAssociation(item, others);
  if (item.kind === "routers") checkRoutes(item, others);
}

function invalid(why: string): Refusal {
  return neutronError(400, "InvalidInput", `Invalid input for operation: ${why}.`);
}

function checkSubnet({ cidr, network_id }: Item, peers: readonly Item[]): void {
  if (!isRange(cidr) || prefixLength(cidr) > 30) throw invalid(`'${String(cidr)}' is not a valid subnet`);
  if (peers.some((each) => each["network_id"] === network_id && rangesOverlap(each["cidr"], cidr)))
    throw invalid(`Requested subnet with cidr: ${String(cidr)} overlaps with another subnet`);
}

const ruleKeys = [
  "security_group_id",
  "direction",
  "ethertype",
  "protocol",
  "port_range_min",
  "port_range_max",
  "remote_group_id",
];

/** As `securitygroups_db.py`, for which 0.0.0.0/0 is the same as no range. */
function checkRule(rule: Item, peers: readonly Item[]): void {
  const range = rule["remote_ip_prefix"] as string | undefined;
  checkPorts(rule);
  if (range && rule["remote_group_id"])
    throw neutronError(
      400,
      "SecurityGroupRemoteGroupAndRemoteIpPrefix",
      "Only remote_ip_prefix or remote_group_id may be provided.",
    );
  if (range && range.includes(":") !== (rule["ethertype"] === "IPv6"))
    throw neutronError(
      400,
      "SecurityGroupRuleParameterConflict",
      `Conflicting value ethertype for CIDR ${range}`,
    );
  const keyOf = (each: Item): string =>
    JSON.stringify([each["remote_ip_prefix"] || "0.0.0.0/0", ...ruleKeys.map((key) => each[key] || null)]);
  if (peers.some((each) => keyOf(each) === keyOf(rule)))
    throw neutronError(409, "SecurityGroupRuleExists", "Security group rule already exists.");
}

function checkAssociation({ port_id }: Item, others: readonly Item[]): void {
  if (!isRouted(others, fixedIpOf(others.find(({ id }) => id === port_id))?.subnet_id))
    throw neutronError(
      404,
      "ExternalGatewayForFloatingIPNotFound",
      "The external network is not reachable from the port's subnet.",
    );
  if (others.some((each) => each.kind === "floatingips" && each["port_id"] === port_id))
    throw neutronError(
      409,
      "FloatingIPPortAlreadyAssociated",
      `Port ${String(port_id)} already has a floating IP.`,
    );
}

function checkRoutes(router: Item, others: readonly Item[]): void {
  const connected = others.filter(
    (each) => each.kind === "subnets" && routerOf([router, ...others], each.id) === router,
  );
  for (const { nexthop } of (router["routes"] ?? []) as Values[]) {
    if (!connected.some(({ cidr }) => inRange(cidr, nexthop)))
      throw neutronError(
        400,
        "InvalidRoutes",
        "Invalid format for routes: the nexthop is not connected with router",
      );
  }
}

function checkPorts({ protocol, port_range_min: min, port_range_max: max }: Item): void {
  if ((min ?? max) && !protocol)
    throw neutronError(
      400,
      "SecurityGroupProtocolRequiredWithPorts",
      "Must also specify protocol if port range is given.",
    );
  if ((min ?? max) && protocol !== "icmp" && !(Number(min) <= Number(max)))
    throw neutronError(
      400,
      "SecurityGroupInvalidPortRange",
      "For TCP/UDP protocols, port_range_min must be <= port_range_max",
    );
}

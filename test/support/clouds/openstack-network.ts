import { randomUUID } from "node:crypto";
import { firstAddress, freeAddress, inRange, prefixLength } from "./addresses.ts";
import type { Answer, Values } from "./json-server.ts";
import type { Firewall, PrivateLink } from "./machines.ts";
import {
  checkItem,
  type FixedIp,
  fixedIpOf,
  isRouted,
  type Item,
  neutronError,
  routerOf,
} from "./neutron-rules.ts";

const outside: Item = {
  id: "outside",
  kind: "networks",
  name: "public",
  status: "ACTIVE",
  "router:external": true,
};

const filters = [
  "id",
  "name",
  "tags",
  "router:external",
  "device_id",
  "network_id",
  "port_id",
  "pool_id",
  "cidr",
  "floating_ip_address",
];

/** Whether an item matches a list request's filters. */
export function fits(item: Item, query: URLSearchParams): boolean {
  return filters.every((key) => !query.has(key) || [item[key]].flat().map(String).includes(query.get(key)!));
}

/** Neutron, which refuses to delete what is in use. */
export class OpenstackNetwork {
  readonly items = new Map<string, Item>();
  /** The address of the machine behind each port, which becomes its floating IP. */
  readonly machineAddresses = new Map<string, string>();
  /** The most items of a kind, such as `floatingips`. */
  readonly quotas: Record<string, number> = {};
  readonly #networkNumbers: unknown[] = [];
  /** Neutron picks addresses at random, so a new port rarely gets the address of a deleted one. */
  readonly #usedAddresses: string[] = [];

  answer(
    method: string,
    [kind = "", id, verb]: readonly string[],
    query: URLSearchParams,
    body: Values,
  ): Answer {
    const one = kind.replaceAll("-", "_").slice(0, -1);
    const all = this.all(kind);
    if (method === "POST") return [201, { [one]: this.create(kind, body[one] as Values) }];
    if (id === undefined)
      return [200, { [`${one}s`]: all.filter((each) => fits(each, query)).map((each) => this.#view(each)) }];
    const item = all.find((each) => each.id === id);
    if (item === undefined) throw neutronError(404, "NotFound", `${one} ${id} could not be found.`);
    if (verb !== undefined) return this.#act(item, verb, body);
    if (method === "DELETE") return this.#delete(item);
    if (method === "PUT") this.#put({ ...item, ...(body[one] as Values) }, item);
    return [200, { [one]: this.#view(item) }];
  }

  all(kind?: string): readonly Item[] {
    return [outside, ...this.items.values()].filter((each) => each.kind === (kind ?? each.kind));
  }

  create(kind: string, given: Values): Item {
    if (this.all(kind).length >= (this.quotas[kind] ?? Infinity))
      throw neutronError(409, "OverQuota", `Quota exceeded for resources: ['${kind.slice(0, -1)}'].`);
    const item: Item = { status: "ACTIVE", admin_state_up: true, tags: [], ...given, kind, id: randomUUID() };
    checkItem(item, this.all());
    if (kind === "ports") item["fixed_ips"] = [this.#allocate(item)];
    if (kind === "subnets") item["gateway_ip"] ??= firstAddress(item["cidr"]);
    if (kind === "floatingips") item["floating_ip_address"] = this.#floatingAddress(item);
    this.items.set(item.id, item);
    return item;
  }

  addInterface(router: Item, subnetId: unknown): Item {
    const subnet = this.items.get(String(subnetId));
    if (routerOf(this.all(), subnetId) !== undefined)
      throw neutronError(
        409,
        "IpAddressAlreadyAllocated",
        `The gateway address of subnet ${String(subnetId)} is in use.`,
      );
    const fixed_ips = [{ subnet_id: subnetId, ip_address: subnet?.["gateway_ip"] }];
    return this.create("ports", { device_id: router.id, fixed_ips });
  }

  linkOf(port: Item): PrivateLink {
    const { subnet_id, ip_address: address } = fixedIpOf(port)!;
    const { network_id, cidr } = this.items.get(subnet_id)!;
    if (!this.#networkNumbers.includes(network_id)) this.#networkNumbers.push(network_id);
    return {
      network: this.#networkNumbers.indexOf(network_id) + 1,
      address,
      prefixLength: prefixLength(cidr),
    };
  }

  hasFloatingIp({ id }: Pick<Item, "id">): boolean {
    return this.all("floatingips").some((each) => each["port_id"] === id);
  }

  /** Nothing gets in from the outside without a floating IP, and nothing gets out without a router. */
  firewallOf(port: Item): Firewall {
    const letIn = this.#rulesOf(port)
      .filter((rule) => !rule["remote_group_id"] && this.hasFloatingIp(port))
      .map((rule) => ({
        port: portsOf(rule).join("-"),
        from: [(rule["remote_ip_prefix"] as string) || "0.0.0.0/0"],
      }));
    return { letIn, hasEgress: isRouted(this.all(), fixedIpOf(port)?.subnet_id) };
  }

  /** Whether the security groups of `to` allow TCP from another port. */
  allows(from: Item, to: Item, tcpPort: number): boolean {
    return this.#rulesOf(to).some((rule) => {
      const [min, max = min] = portsOf(rule);
      const isSource = rule["remote_group_id"]
        ? groupsOf(from).includes(rule["remote_group_id"])
        : inRange(rule["remote_ip_prefix"] || "0.0.0.0/0", fixedIpOf(from)?.ip_address);
      return isSource && tcpPort >= min && tcpPort <= max;
    });
  }

  #rulesOf(port: Item): readonly Item[] {
    return this.all("security-group-rules").filter(
      ({ security_group_id, direction, protocol }) =>
        groupsOf(port).includes(security_group_id) &&
        direction === "ingress" &&
        (protocol || "tcp") === "tcp",
    );
  }

  #view(item: Item): Item {
    if (item.kind !== "networks") return item;
    const subnets = this.all("subnets").filter((each) => each["network_id"] === item.id);
    return { ...item, subnets: subnets.map(({ id }) => id) };
  }

  #put(changed: Item, item: Item): void {
    checkItem(
      changed,
      this.all().filter((each) => each !== item),
    );
    Object.assign(item, changed, item.kind === "ports" && { fixed_ips: item["fixed_ips"] });
  }

  #allocate(port: Item): FixedIp {
    const wanted: Partial<FixedIp> = fixedIpOf(port) ?? {};
    const subnet = this.all("subnets").find(
      ({ id, network_id }) =>
        id === (wanted.subnet_id ?? id) && network_id === (port["network_id"] ?? network_id),
    );
    if (subnet === undefined)
      throw neutronError(400, "InvalidInput", "The subnet is not on the port's network.");
    port["network_id"] = subnet["network_id"];
    const taken = this.all("ports").flatMap((each) =>
      fixedIpOf(each)?.subnet_id === subnet.id ? fixedIpOf(each)!.ip_address : [],
    );
    const { cidr } = subnet;
    const address =
      wanted.ip_address ??
      freeAddress(cidr, [...taken, ...this.#usedAddresses], 2) ??
      freeAddress(cidr, taken, 2);
    if (address === undefined)
      throw neutronError(409, "IpAddressGenerationFailure", "No more IP addresses available on network.");
    if (!inRange(cidr, address))
      throw neutronError(400, "InvalidIpForSubnet", `IP address ${address} is not in the subnet.`);
    if (taken.includes(address))
      throw neutronError(409, "IpAddressAlreadyAllocated", `IP address ${address} already allocated.`);
    this.#usedAddresses.push(address);
    return { subnet_id: subnet.id, ip_address: address };
  }

  /** An address cannot move between machines here, so one without a port must name its load balancer in its description. */
  #floatingAddress({ port_id, description }: Item): string {
    const balancer = this.all("loadbalancers").find(({ id }) => String(description).includes(id));
    const address = this.machineAddresses.get(String(port_id || balancer?.["vip_port_id"]));
    if (address !== undefined) return address;
    throw neutronError(
      501,
      "NotEmulated",
      "A floating IP needs the port of a running server or of a load balancer.",
    );
  }

  #act(item: Item, verb: string, body: Values): Answer {
    if (verb === "tags") this.#put({ ...item, ...body }, item);
    if (verb === "tags") return [200, { tags: item["tags"] }];
    if (verb === "add_router_interface")
      return [200, { ...body, id: item.id, port_id: this.addInterface(item, body["subnet_id"]).id }];
    const inSubnet = this.all("ports").filter((each) => fixedIpOf(each)?.subnet_id === body["subnet_id"]);
    if (inSubnet.some((each) => this.hasFloatingIp(each)))
      throw neutronError(
        409,
        "RouterInterfaceInUseByFloatingIP",
        "The interface is required by a floating IP.",
      );
    const cidr = this.items.get(String(body["subnet_id"]))?.["cidr"];
    if (((item["routes"] ?? []) as Values[]).some(({ nexthop }) => inRange(cidr, nexthop)))
      throw neutronError(409, "RouterInterfaceInUseByRoute", "The interface is required by a route.");
    return [
      this.items.delete(inSubnet.find((each) => each["device_id"] === item.id)?.id ?? "") ? 200 : 404,
      {},
    ];
  }

  /** Deleting a port releases its floating IP, and deleting a security group deletes its rules. */
  #delete(item: Item): Answer {
    const users = this.all().filter(
      (each) => each !== item && JSON.stringify({ ...each, description: "" }).includes(item.id),
    );
    const user = users.find(({ kind }) => kind !== "floatingips" && kind !== "security-group-rules");
    if (user)
      throw neutronError(409, "InUse", `${item.kind} ${item.id} is in use by ${user.kind} ${user.id}`);
    for (const each of users) {
      if (each.kind === "floatingips") each["port_id"] = null;
      else this.items.delete(each.id);
    }
    this.items.delete(item.id);
    return [204];
  }
}

function groupsOf(port: Item): readonly unknown[] {
  return (port["security_groups"] ?? []) as unknown[];
}

function portsOf({ port_range_min: min, port_range_max: max }: Item): readonly [number, number?] {
  if (!min) return [1, 65_535];
  return min === max ? [Number(min)] : [Number(min), Number(max)];
}

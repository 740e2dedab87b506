// What terraform-provider-hcloud does for each resource. `updates` lists the arguments that are not ForceNew there.
// Actions whose names start with `set_`, except `set_rules`, stand for several requests of the real API.
import { isDeepStrictEqual } from "node:util";
import type { Values } from "./json-server.ts";
import type { Kind, FakePlugin } from "./fake-plugin.ts";

type Answer = Readonly<Record<string, Values & { readonly id: number }>>;

/** There is no default: nothing may reach the real Hetzner by mistake. */
const { HCLOUD_ENDPOINT: endpoint } = process.env;

/** Undefined if the resource does not exist, or for the error code that the provider ignores. */
async function call(
  method: string,
  path: string,
  body?: Values,
  ignored?: string,
): Promise<Answer | undefined> {
  if (!endpoint?.startsWith("http://127.0.0.1:"))
    throw new Error("HCLOUD_ENDPOINT must name the API of a test");
  const response = await fetch(endpoint + path, {
    method,
    headers: { authorization: "Bearer token", "content-type": "application/json" },
    ...(body && { body: JSON.stringify(body) }),
  });
  const answer = (await response.json()) as Answer & { readonly error?: { message: string; code: string } };
  if (response.ok) return answer;
  if (answer.error === undefined) throw new Error(JSON.stringify(answer));
  if ((response.status === 404 && method !== "POST") || answer.error.code === ignored) return undefined;
  throw new Error(`${answer.error.message} (${answer.error.code})`);
}

async function act(
  collection: string,
  id: unknown,
  verb: string,
  body: Values = {},
  ignored?: string,
): Promise<void> {
  await call("POST", `/${collection}/${String(id)}/actions/${verb}`, body, ignored);
}

async function get(collection: string, id: unknown): Promise<Values | undefined> {
  return (await call("GET", `/${collection}/${String(id)}`))?.[collection.slice(0, -1)];
}

/** A resource type that maps to one item of an API collection. Its name and labels change in place. */
function collection(
  name: string,
  bodyOf: (inputs: Values) => Values,
  more: {
    readonly updates?: readonly string[];
    readonly update?: (id: string, inputs: Values, changed: (key: string) => boolean) => Promise<void>;
    readonly outputsOf?: (one: Values) => Values;
    readonly outputs?: string[];
  } = {},
): Kind {
  const { outputsOf = () => ({}), outputs = [], updates = [], update } = more;
  const read = async (id: string): Promise<Values | undefined> => {
    const found = await get(name, id);
    return found && outputsOf(found);
  };
  const named = ({ name, labels = {} }: Values): Values => ({ name, labels });
  return {
    isNamed: true,
    outputs,
    updates: ["name", "labels", ...updates],
    async create(inputs) {
      const made = await call("POST", `/${name}`, { ...named(inputs), ...bodyOf(inputs) });
      const id = String(made?.[name.slice(0, -1)]?.id);
      return { id, outputs: (await read(id)) ?? {} };
    },
    async update(id, inputs, before) {
      await call("PUT", `/${name}/${id}`, named(inputs));
      await update?.(id, inputs, (key) => !isDeepStrictEqual(inputs[key], before[key]));
      return (await read(id)) ?? {};
    },
    read,
    async end(id) {
      if (name === "firewalls") await act(name, id, "remove_from_resources", {}, "not_found");
      await call("DELETE", `/${name}/${id}`);
    },
  };
}

/** A resource that one action on its parent adds and another removes. */
function part(
  parent: { readonly collection: string; readonly key: string },
  [add, remove]: readonly [string, string],
  bodyOf: (inputs: Values) => Values,
  more: {
    readonly idOf: (inputs: Values) => string;
    readonly exists: (parent: Values, body: Values) => boolean;
    readonly ignored?: { readonly add?: string; readonly remove?: string };
  },
): Kind {
  const read: Kind["read"] = async (_id, inputs) => {
    const found = await get(parent.collection, inputs[parent.key]);
    return found && more.exists(found, bodyOf(inputs)) ? {} : undefined;
  };
  return {
    isNamed: false,
    outputs: [],
    async create(inputs) {
      await act(parent.collection, inputs[parent.key], add, bodyOf(inputs), more.ignored?.add);
      return { id: `${String(inputs[parent.key])}${more.idOf(inputs)}`, outputs: {} };
    },
    read,
    async end(id, inputs) {
      if (await read(id, inputs))
        await act(parent.collection, inputs[parent.key], remove, bodyOf(inputs), more.ignored?.remove);
    },
  };
}

const ofNetwork = { collection: "networks", key: "networkId" };
const ofBalancer = { collection: "load_balancers", key: "loadBalancerId" };

/** Whether the parent's list has an entry with these fields of the request. */
const lists =
  (list: string, ...fields: readonly string[]) =>
  (parent: Values, body: Values): boolean =>
    (parent[list] as Values[]).some((each) => fields.every((key) => isDeepStrictEqual(each[key], body[key])));

const rulesOf = ({ rules = [] }: Values): Values => ({
  rules: (rules as Values[]).map(({ sourceIps, ...rule }) => ({ ...rule, source_ips: sourceIps })),
});

/** The ID of a subnet is that of its network, a hyphen, and its range. */
function attachment({ subnetId, networkId, ip }: Values): Values {
  if (typeof subnetId !== "string" || subnetId === "") return { network: Number(networkId), ip };
  const [, network, range] = /^(\d+)-(.+)$/.exec(subnetId) ?? [];
  if (range === undefined) throw new Error(`invalid subnet id: ${subnetId}`);
  return { network: Number(network), ip_range: range, ip };
}

function publicNetOf({ publicNets = [] }: Values): Values {
  const { ipv4Enabled = true, ipv6Enabled = true } = (publicNets as Values[])[0] ?? {};
  return { enable_ipv4: ipv4Enabled, enable_ipv6: ipv6Enabled };
}

const ipv4Of = ({ public_net }: Values): string =>
  (public_net as { ipv4: { ip: string } | null }).ipv4?.ip ?? "";

const server = collection(
  "servers",
  ({ location, image, networks = [], ...inputs }) => ({
    location,
    image,
    server_type: inputs["serverType"],
    ssh_keys: inputs["sshKeys"],
    user_data: inputs["userData"],
    firewalls: inputs["firewallIds"],
    placement_group: inputs["placementGroupId"],
    public_net: publicNetOf(inputs),
    networks: (networks as Values[]).map(attachment),
  }),
  {
    outputs: ["ipv4Address", "status", "networks"],
    updates: [
      "serverType",
      "keepDisk",
      "firewallIds",
      "placementGroupId",
      "publicNets",
      "networks",
      "shutdownBeforeDeletion",
    ],
    outputsOf: (found) => ({
      status: found["status"],
      ipv4Address: ipv4Of(found),
      networks: (found["private_net"] as Values[]).map(({ network, ip }) => ({ networkId: network, ip })),
    }),
    // As `resourceServerUpdate`, which leaves a server off if its type is refused.
    async update(id, inputs, changed) {
      const before = (await get("servers", id))!;
      if (before["server_type"] !== inputs["serverType"]) {
        if (before["status"] === "running") await act("servers", id, "poweroff");
        const upgrade_disk = inputs["keepDisk"] !== true;
        await act("servers", id, "change_type", { server_type: inputs["serverType"], upgrade_disk });
      }
      const wanted = ((inputs["networks"] ?? []) as Values[]).map((each) => attachment(each)["network"]);
      if (
        !isDeepStrictEqual(
          wanted,
          (before["private_net"] as Values[]).map(({ network }) => network),
        )
      )
        throw new Error(
          "The provider would move the running server to another network, which is not emulated",
        );
      if (changed("firewallIds"))
        await act("servers", id, "set_firewalls", { firewalls: inputs["firewallIds"] ?? [] });
      if (changed("publicNets")) {
        await act("servers", id, "poweroff");
        await act("servers", id, "set_public_net", publicNetOf(inputs));
      }
      if (changed("placementGroupId"))
        throw new Error(
          "removing a running server from a placement group is currently not supported in the provider",
        );
    },
  },
);

function serviceOf({ protocol, listenPort, destinationPort, proxyprotocol, healthCheck }: Values): Values {
  const { http, ...check } = (healthCheck ?? {}) as Values & { readonly http?: Values };
  const request =
    check["protocol"] === "tcp" ? undefined : http && { ...http, status_codes: http["statusCodes"] };
  const ports = { listen_port: listenPort, destination_port: destinationPort };
  return { protocol, ...ports, proxyprotocol, health_check: { ...check, http: request } };
}

const service: Kind = {
  ...part(ofBalancer, ["add_service", "delete_service"], serviceOf, {
    idOf: ({ listenPort }) => `__${String(listenPort)}`,
    exists: lists("services", "listen_port"),
  }),
  updates: ["destinationPort", "proxyprotocol", "healthCheck", "http"],
  update: (_id, inputs) =>
    act("load_balancers", inputs["loadBalancerId"], "update_service", serviceOf(inputs)).then(() => ({})),
};

const link = part(ofBalancer, ["attach_to_network", "detach_from_network"], attachment, {
  idOf: (inputs) => `-${String(attachment(inputs)["network"])}`,
  exists: lists("private_net", "network"),
});

async function finishLink(
  _id: string,
  { loadBalancerId: id, enablePublicInterface }: Values,
): Promise<Values> {
  await act(
    "load_balancers",
    id,
    `${enablePublicInterface === false ? "disable" : "enable"}_public_interface`,
  );
  return { ip: ((await get("load_balancers", id))!["private_net"] as Values[])[0]?.["ip"] };
}

const target = part(
  ofBalancer,
  ["add_target", "remove_target"],
  ({ type, serverId, labelSelector, usePrivateIp }) => ({
    type,
    use_private_ip: usePrivateIp,
    ...(type === "server" ? { server: { id: serverId } } : { label_selector: { selector: labelSelector } }),
  }),
  {
    idOf: ({ serverId, labelSelector }) => `-${String(serverId ?? labelSelector)}`,
    exists: lists("targets", "server", "label_selector"),
    ignored: { add: "target_already_defined" },
  },
);

/** The plugin's lookups. */
export const invoke: NonNullable<FakePlugin["invoke"]> = async (type, { id, name, withSelector }) => {
  const search = async (collection: string): Promise<readonly Values[]> => {
    if (id !== undefined) return [(await get(collection, id)) ?? []].flat();
    const query =
      withSelector === undefined ? { name: String(name) } : { label_selector: withSelector as string };
    const found = await call("GET", `/${collection}?${new URLSearchParams(query).toString()}`);
    return found?.[collection] as unknown as Values[];
  };
  const one = async (collection: string): Promise<Values> => {
    const [found] = await search(collection);
    if (found !== undefined) return found;
    throw new Error(
      `Resource (${collection.slice(0, -1).replace("_", " ")}) was not found: name=${String(name ?? id)}`,
    );
  };
  switch (type.split(":").at(-1)) {
    case "getServers":
      return {
        servers: (await search("servers")).map(({ name, location, server_type, primary_disk_size }) => ({
          name,
          location,
          serverType: server_type,
          primaryDiskSize: primary_disk_size,
        })),
      };
    case "getServerType":
      return one("server_types");
    case "getNetwork":
      return one("networks").then(({ id, name, labels, ip_range }) => ({
        id,
        name,
        labels,
        ipRange: ip_range,
      }));
    case "getLoadBalancer":
      return one("load_balancers").then((found) => ({
        id: found["id"],
        name: found["name"],
        ipv4: ipv4Of(found),
      }));
    default:
      throw new Error(`The stand-in knows no ${type}`);
  }
};

/** Every kind by its Pulumi type. */
export const kinds: Readonly<Record<string, Kind>> = {
  "hcloud:index/sshKey:SshKey": collection("ssh_keys", ({ publicKey }) => ({ public_key: publicKey })),
  "hcloud:index/network:Network": collection("networks", ({ ipRange }) => ({ ip_range: ipRange })),
  "hcloud:index/networkSubnet:NetworkSubnet": part(
    ofNetwork,
    ["add_subnet", "delete_subnet"],
    ({ type, networkZone, ipRange }) => ({ type, network_zone: networkZone, ip_range: ipRange }),
    {
      idOf: ({ ipRange }) => `-${String(ipRange)}`,
      exists: lists("subnets", "ip_range"),
      // The provider forgets a subnet that is in use, and expects that its network is deleted next.
      ignored: { remove: "service_error" },
    },
  ),
  "hcloud:index/networkRoute:NetworkRoute": part(
    ofNetwork,
    ["add_route", "delete_route"],
    ({ destination, gateway }) => ({ destination, gateway }),
    { idOf: ({ destination }) => `-${String(destination)}`, exists: lists("routes", "destination") },
  ),
  "hcloud:index/firewall:Firewall": collection("firewalls", rulesOf, {
    updates: ["rules"],
    update: (id, inputs) => act("firewalls", id, "set_rules", rulesOf(inputs)),
  }),
  "hcloud:index/placementGroup:PlacementGroup": collection("placement_groups", ({ type }) => ({ type })),
  "hcloud:index/server:Server": server,
  "hcloud:index/loadBalancer:LoadBalancer": collection(
    "load_balancers",
    ({ location, loadBalancerType }) => ({ location, load_balancer_type: loadBalancerType }),
    {
      outputs: ["ipv4"],
      outputsOf: (found) => ({ ipv4: ipv4Of(found) }),
      updates: ["loadBalancerType", "algorithm"],
      update: (id, { loadBalancerType }) =>
        act("load_balancers", id, "change_type", { load_balancer_type: loadBalancerType }),
    },
  ),
  "hcloud:index/loadBalancerNetwork:LoadBalancerNetwork": {
    ...link,
    outputs: ["ip"],
    updates: ["enablePublicInterface"],
    async create(inputs) {
      const { id } = await link.create(inputs);
      return { id, outputs: await finishLink(id, inputs) };
    },
    update: finishLink,
  },
  "hcloud:index/loadBalancerService:LoadBalancerService": service,
  "hcloud:index/loadBalancerTarget:LoadBalancerTarget": {
    ...target,
    updates: ["usePrivateIp"],
    async update(id, inputs, before) {
      await target.end(id, before);
      return (await target.create(inputs)).outputs;
    },
  },
};

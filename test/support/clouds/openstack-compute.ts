import { randomUUID } from "node:crypto";
import { type Answer, Refusal, type Values } from "./json-server.ts";
import type { MachineLaunch, Machines } from "./machines.ts";
import { fixedIpOf, type Item } from "./neutron-rules.ts";
import { fits, type OpenstackNetwork } from "./openstack-network.ts";

const flavors = ["m1.medium", "m1.large"].map((name) => ({ id: name, name, ram: 4096, vcpus: 2, disk: 40 }));
const singular: Readonly<Record<string, string>> = { servers: "server", "os-server-groups": "server_group" };

/** What a test sets to make Nova fail, and what it reads. */
export interface ComputeControls {
  /** How many servers the project may have. */
  readonly quota: number;
  /** Whether the scheduler finds no hypervisor for new servers. */
  readonly isFull: boolean;
  /** The peak number of servers. */
  peak: number;
  /** Awaited after a server is created, before the response is sent. */
  readonly beforeAnswer: (() => Promise<void>) | undefined;
}

/** Nova, with machines behind its servers. */
export class OpenstackCompute {
  readonly items = new Map<string, Item>();
  readonly #births = new Map<string, MachineLaunch>();
  readonly #boots = new Map<string, Promise<unknown>>();
  readonly #network: OpenstackNetwork;
  readonly #machines: Machines;
  readonly #controls: ComputeControls;

  constructor(network: OpenstackNetwork, machines: Machines, controls: ComputeControls) {
    this.#network = network;
    this.#machines = machines;
    this.#controls = controls;
  }

  get servers(): readonly Item[] {
    return [...this.items.values()].filter(({ kind }) => kind === "servers");
  }

  answer(
    method: string,
    [kind = "", id, more]: readonly string[],
    query: URLSearchParams,
    body: Values,
  ): Answer | Promise<Answer> {
    if (!(kind in singular)) return this.#lookUp(kind, id);
    if (id === "detail") return [200, { servers: this.servers.filter((each) => fits(each, query)) }];
    const one = singular[kind]!;
    if (id === undefined)
      return kind === "servers" ? this.#create(body) : [200, { [one]: this.#add(kind, body[one] as Values) }];
    const item = this.items.get(id);
    if (item === undefined) throw fault(404, "itemNotFound", `${one} ${id} could not be found.`);
    if (more === "action") return this.#act(item, body);
    if (more !== undefined) return [200, { [more]: Object.assign(item, body)[more] }];
    return method === "DELETE" ? this.delete(id) : [200, { [one]: Object.assign(item, body[one]) }];
  }

  async delete(id: string): Promise<Answer> {
    await this.#boots.get(id);
    if (this.items.get(id)?.kind === "servers") await this.#machines.end(id);
    this.items.delete(id);
    return [204];
  }

  /** Gives each machine its current firewall rules. */
  async sync(): Promise<void> {
    await Promise.all(
      this.servers.flatMap(({ id, port: portId }) => {
        const port = this.#network.items.get(String(portId));
        return port === undefined ? [] : [this.#machines.setFirewall(id, this.#network.firewallOf(port))];
      }),
    );
  }

  /** Resolves when no server is being built. */
  async settle(): Promise<void> {
    await Promise.all(this.#boots.values());
  }

  #lookUp(kind: string, id: string | undefined): Answer {
    if (kind === "flavors")
      return [200, { flavors, flavor: flavors.find((each) => each.id === id), extra_specs: {} }];
    if (kind === "limits") {
      const { quota } = this.#controls;
      const absolute = {
        maxTotalInstances: quota === Infinity ? -1 : quota,
        totalInstancesUsed: this.servers.length,
      };
      return [200, { limits: { absolute } }];
    }
    if (kind === "os-availability-zone")
      return [200, { availabilityZoneInfo: [{ zoneName: "nova", zoneState: { available: true } }] }];
    throw fault(501, "notImplemented", `${kind} is not emulated`);
  }

  #add(kind: string, values: Values): Item {
    const item = { ...values, kind, id: randomUUID() };
    this.items.set(item.id, item);
    return item;
  }

  async #act(server: Item, body: Values): Promise<Answer> {
    if ("confirmResize" in body) {
      server["status"] = "ACTIVE";
      return [204];
    }
    if (!("resize" in body))
      throw fault(501, "notImplemented", `${Object.keys(body).join()} is not emulated`);
    await this.#machines.powerOff(server.id);
    await this.#machines.powerOn(this.#births.get(server.id)!);
    Object.assign(server, {
      status: "VERIFY_RESIZE",
      flavor: { id: (body["resize"] as Values)["flavorRef"] },
    });
    return [202];
  }

  async #create(body: Values): Promise<Answer> {
    const {
      networks,
      user_data,
      flavorRef,
      imageRef,
      availability_zone = "nova",
      ...given
    } = body["server"] as Values;
    const { group } = (body["os:scheduler_hints"] ?? {}) as Values;
    const port = this.#checkedPort((networks as Values[])[0]?.["port"]);
    this.#checkQuotas(group);
    if (!flavors.some(({ id }) => id === flavorRef))
      throw fault(400, "badRequest", `Flavor ${String(flavorRef)} could not be found.`);
    if (String(user_data).length > 65_535)
      throw fault(400, "badRequest", "Invalid input for field/attribute user_data.");
    const network = String(this.#network.items.get(String(port["network_id"]))?.["name"]);
    const addr = fixedIpOf(port)?.ip_address;
    const server = this.#add("servers", {
      ...given,
      group,
      port: port.id,
      status: "BUILD",
      flavor: { id: flavorRef },
      image: imageRef ? { id: imageRef } : "",
      "OS-EXT-AZ:availability_zone": availability_zone,
      addresses: {
        [network]: [
          { addr, version: 4, "OS-EXT-IPS:type": "fixed", "OS-EXT-IPS-MAC:mac_addr": "fa:16:3e:00:00:01" },
        ],
      },
    });
    this.#controls.peak = Math.max(this.#controls.peak, this.servers.length);
    const booted = this.#boot(server.id, port, Buffer.from(String(user_data), "base64").toString()).then(
      () => ({ status: "ACTIVE" }),
      (error: unknown) => ({ status: "ERROR", fault: { code: 500, message: String(error) } }),
    );
    this.#boots.set(
      server.id,
      booted.then((state) => Object.assign(server, state)),
    );
    await this.#controls.beforeAnswer?.();
    return [202, { server: { id: server.id } }];
  }

  async #boot(id: string, port: Item, userData: string): Promise<void> {
    if (this.#controls.isFull)
      throw new Error("No valid host was found. There are not enough hosts available.");
    const network = this.#network;
    // Traffic between machines is not filtered here, so this stands in for the failure that a real cluster would have.
    if (!String(port["name"]).includes("bastion") && !network.allows(port, port, 22))
      throw new Error("No rule lets the machines reach each other");
    const publicAddress = network.machineAddresses.get(port.id);
    const birth = {
      id,
      keys: [],
      userData,
      link: network.linkOf(port),
      firewall: network.firewallOf(port),
      publicAddress,
    };
    this.#births.set(id, birth);
    network.machineAddresses.set(port.id, await this.#machines.begin(birth));
  }

  #checkedPort(id: unknown): Item {
    const port = this.#network.items.get(String(id));
    if (port === undefined) throw fault(400, "badRequest", `Port id ${String(id)} could not be found.`);
    if (this.servers.some((each) => each["port"] === id))
      throw fault(409, "conflictingRequest", `Port ${port.id} is still in use.`);
    return port;
  }

  /** A server group has at most ten members by default. */
  #checkQuotas(group: unknown): void {
    const [used, { quota }] = [this.servers.length, this.#controls];
    if (used >= quota)
      throw fault(
        403,
        "forbidden",
        `Quota exceeded for instances: Requested 1, but already used ${used} of ${quota} instances`,
      );
    if (group !== undefined && this.servers.filter((each) => each["group"] === group).length >= 10)
      throw fault(403, "forbidden", "Quota exceeded, too many servers in group");
  }
}

function fault(code: number, name: string, message: string): Refusal {
  return new Refusal(code, { [name]: { code, message } });
}

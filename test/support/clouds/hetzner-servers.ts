import { attach, type FirewallRule, networkZones } from "./hetzner-networks.ts";
import { type HetznerProject, invalidInput, limitExceeded, refusal, type Server } from "./hetzner-project.ts";
import type { Values } from "./json-server.ts";
import type { Firewall, Machines } from "./machines.ts";

/** Server types, with their disks in GB. */
export const disks: Readonly<Record<string, number>> = { cx23: 40, cx33: 80, cx43: 160, cax21: 80 };

interface Request {
  readonly server_type: string;
  readonly image: string;
  readonly location?: string;
  readonly user_data?: string;
  readonly ssh_keys?: readonly string[];
  readonly firewalls?: readonly number[];
  readonly placement_group?: number;
  readonly public_net?: { readonly enable_ipv4: boolean; readonly enable_ipv6: boolean };
  /** The real plugin makes a request of its own for each. */
  readonly networks?: readonly Values[];
}

/** Hetzner's servers, with machines behind them. */
export class HetznerServers {
  readonly #project: HetznerProject;
  readonly #machines: Machines;

  constructor(project: HetznerProject, machines: Machines) {
    this.#project = project;
    this.#machines = machines;
  }

  /** The server exists, and counts towards limits, before its machine has started. */
  async create(body: Values): Promise<Server> {
    const project = this.#project;
    const request = body as unknown as Request;
    const { user_data: userData = "", networks: [network] = [] } = request;
    const { enable_ipv4, enable_ipv6 } = request.public_net ?? { enable_ipv4: true, enable_ipv6: true };
    const keys = (request.ssh_keys ?? []).map((id) => String(project.find("ssh_keys", id)["public_key"]));
    const server = this.#validated(project.newItem("servers", body), request, enable_ipv4 || enable_ipv6);
    if (network === undefined)
      throw refusal(501, "unsupported_error", "a server without a network is not emulated");
    const link = attach(project, server, network);
    project.all.servers.set(server.id, server);
    // The plugin attaches the network after the server has started, unless that is its only network.
    const networkDelay = enable_ipv4 || enable_ipv6 ? 2 : 0;
    const firewall = this.#firewallOf(server, enable_ipv4);
    const birth = { id: String(server.id), keys, userData, link, networkDelay, firewall };
    const address = await this.#machines.begin(birth);
    project.machines.set(server.id, { birth, address });
    server.public_net = { ipv4: enable_ipv4 ? { ip: address } : null, ipv6: enable_ipv6 ? {} : null };
    server.status = "running";
    return server;
  }

  async act(server: Server, verb: string, body: Values): Promise<void> {
    if (verb === "poweroff") {
      server.status = "off";
      await this.#machines.powerOff(String(server.id));
    } else if (verb === "set_firewalls") {
      const { ipv4, ipv6 } = server.public_net;
      server.firewalls = this.#checkedFirewalls(body["firewalls"] as number[], (ipv4 ?? ipv6) !== null);
    } else await this.#changeWhileOff(server, verb, body);
  }

  async delete({ id }: Server): Promise<void> {
    await this.#machines.end(String(id));
    this.#project.all.servers.delete(id);
  }

  /** Gives each machine its current firewall rules. */
  async sync(): Promise<void> {
    const running = this.#project.servers.filter(({ status }) => status === "running");
    await Promise.all(
      running.map((each) => this.#machines.setFirewall(String(each.id), this.#firewallOf(each))),
    );
  }

  /** Each of these needs a server that is off, and starts it again. */
  async #changeWhileOff(server: Server, verb: string, body: Values): Promise<void> {
    if (server.status !== "off") throw refusal(409, "server_not_stopped", "server must be stopped");
    const { birth, address } = this.#project.machines.get(server.id)!;
    if (verb === "change_type") {
      const type = String(body["server_type"]);
      const disk = disks[type] ?? 0;
      if (disk < server.primary_disk_size || type.startsWith("cax") !== server.server_type.startsWith("cax"))
        throw refusal(422, "invalid_server_type", "the server type does not fit");
      Object.assign(
        server,
        { server_type: type },
        body["upgrade_disk"] === true && { primary_disk_size: disk },
      );
    } else if (verb === "set_public_net") {
      server.public_net = {
        ipv4: body["enable_ipv4"] ? { ip: address } : null,
        ipv6: body["enable_ipv6"] ? {} : null,
      };
    } else throw refusal(404, "not_found", `there is no action ${verb}`);
    await this.#machines.powerOn({ ...birth, firewall: this.#firewallOf(server) });
    server.status = "running";
  }

  #validated(item: Pick<Server, "id" | "name" | "labels">, request: Request, isPublic: boolean): Server {
    const { server_type, image, location = "fsn1", user_data = "", placement_group } = request;
    const disk = disks[server_type];
    if (disk === undefined) throw invalidInput("server_type");
    if (image !== "debian-12") throw invalidInput("image");
    if (!(location in networkZones)) throw invalidInput("location");
    if (Buffer.byteLength(user_data) > 32 * 1024) throw invalidInput("user_data");
    if (placement_group !== undefined) {
      const { id } = this.#project.find("placement_groups", placement_group);
      if (this.#project.servers.filter((each) => each.placement_group === id).length >= 10)
        throw refusal(422, "service_error", `placement group ${id} contains already 10 servers`);
    }
    const firewalls = this.#checkedFirewalls(request.firewalls ?? [], isPublic);
    const unplugged = { private_net: [], public_net: { ipv4: null, ipv6: null } };
    const settings = { server_type, location, primary_disk_size: disk, firewalls, placement_group };
    return { ...item, ...settings, ...unplugged, status: "initializing" };
  }

  #checkedFirewalls(ids: readonly number[], isPublic: boolean): readonly number[] {
    if (ids.length > 5) throw limitExceeded("firewalls per server");
    if (ids.length > 0 && !isPublic)
      throw refusal(
        422,
        "private_net_only_server",
        "a firewall cannot be applied to a server without a public interface",
      );
    return ids.map((id) => this.#project.find("firewalls", id).id);
  }

  /** A private server has egress if its network has a default route. The NAT behind that route is not emulated. */
  #firewallOf(server: Server, isPublic = server.public_net.ipv4 !== null): Firewall {
    if (!isPublic) {
      const routes = server.private_net.flatMap(
        ({ network }) => this.#project.all.networks.get(network)?.routes ?? [],
      );
      return { letIn: [], hasEgress: routes.some(({ destination }) => destination === "0.0.0.0/0") };
    }
    const open: FirewallRule = { direction: "in", protocol: "tcp", port: "any", source_ips: ["0.0.0.0/0"] };
    const rules = server.firewalls.flatMap(
      (id) => this.#project.find("firewalls", id)["rules"] as FirewallRule[],
    );
    const letIn = (server.firewalls.length === 0 ? [open] : rules)
      .filter(({ direction, protocol }) => direction === "in" && protocol === "tcp")
      .map(({ port = "", source_ips = [] }) => ({ port: port.replace("any", "1-65535"), from: source_ips }));
    return { letIn, hasEgress: true };
  }
}

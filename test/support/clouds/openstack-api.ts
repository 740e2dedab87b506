import assert from "node:assert/strict";
import { type Answer, type JsonServer, Refusal, serveJson, type Values } from "./json-server.ts";
import type { Machines } from "./machines.ts";
import { fixedIpOf } from "./neutron-rules.ts";
import { OpenstackBalancers } from "./openstack-balancers.ts";
import { type ComputeControls, OpenstackCompute } from "./openstack-compute.ts";
import { OpenstackIdentity, unauthorized } from "./openstack-identity.ts";
import { OpenstackNetwork } from "./openstack-network.ts";

const image = { id: "11111111-1111-1111-1111-111111111111", name: "debian-12", status: "active" };

/** Keystone, Nova, Glance, Neutron and Octavia as far as a cluster needs them, with machines behind the servers. */
export class OpenstackApi implements ComputeControls {
  quota = Infinity;
  isFull = false;
  peak = 0;
  beforeAnswer: (() => Promise<void>) | undefined;
  /** Whether the API accepts the password. */
  isAuthorized = true;
  readonly #identity = new OpenstackIdentity();
  readonly #network = new OpenstackNetwork();
  readonly #existing = new Set<string>();
  readonly #conflicts = new Set<string>();
  readonly #machines: Machines;
  readonly #compute: OpenstackCompute;
  readonly #balancers: OpenstackBalancers;
  #server!: JsonServer;

  private constructor(machines: Machines) {
    this.#machines = machines;
    this.#compute = new OpenstackCompute(this.#network, machines, this);
    this.#balancers = new OpenstackBalancers(this.#network, machines);
  }

  static async start(machines: Machines): Promise<OpenstackApi> {
    const api = new OpenstackApi(machines);
    api.#server = await serveJson(async (method, url, body) => {
      try {
        const answer = await api.#answer(method, url, body);
        if (method !== "GET") await Promise.all([api.#compute.sync(), api.#balancers.sync()]);
        return answer;
      } catch (error) {
        api.#logIfRetried(`${method} ${url.pathname}`, error);
        throw error;
      }
    });
    return api;
  }

  /** Points the plugin and the `openstack` command at this API, and away from the user's own clouds. */
  get env(): Record<string, string> {
    const inherited = Object.keys(process.env).filter((name) => name.startsWith("OS_"));
    return {
      ...Object.fromEntries(inherited.map((name) => [name, ""])),
      OS_AUTH_URL: `${this.#server.url}/identity/v3`,
      OS_REGION_NAME: "RegionOne",
      OS_PROJECT_ID: "p",
      OS_USERNAME: "test",
      OS_PASSWORD: "test",
      OS_USER_DOMAIN_NAME: "Default",
    };
  }

  /** The most network resources of a kind, such as `floatingips`. */
  get networkQuotas(): Record<string, number> {
    return this.#network.quotas;
  }

  /** All resources but those of `addNetwork`, as `servers/edge-cp1-1a2b3c4`. */
  list(): readonly string[] {
    return [this.#compute.items, this.#network.items, this.#identity.credentials]
      .flatMap((items) => [...items.values()])
      .flatMap(({ id, kind, name }) => (this.#existing.has(id) ? [] : [`${kind}/${String(name)}`]));
  }

  /** Creates a network outside Pulumi, with a subnet and a router to the external network. */
  addNetwork({ name, range, subnet = range }: { name: string; range: string; subnet?: string }): {
    readonly id: string;
    readonly subnetId: string;
  } {
    const network = this.#network.create("networks", { name });
    const made = this.#network.create("subnets", {
      name,
      network_id: network.id,
      cidr: subnet,
      ip_version: 4,
    });
    const router = this.#network.create("routers", {
      name,
      external_gateway_info: { network_id: "outside" },
    });
    for (const { id } of [network, made, router, this.#network.addInterface(router, made.id)])
      this.#existing.add(id);
    return { id: network.id, subnetId: made.id };
  }

  /** The server whose name starts with the prefix. A private one has an `address` too, at which it must not respond. */
  server(prefix: string): {
    readonly id: string;
    readonly address: string;
    readonly privateAddress: string;
    readonly isPublic: boolean;
    readonly size: string;
  } {
    const found = this.#compute.servers.find(({ name }) => String(name).startsWith(prefix));
    assert.ok(found, `There is no server ${prefix}`);
    const port = String(found["port"]);
    return {
      id: found.id,
      address: this.#network.machineAddresses.get(port) ?? "",
      privateAddress: fixedIpOf(this.#network.items.get(port))?.ip_address ?? "",
      isPublic: this.#network.hasFloatingIp({ id: port }),
      size: String((found["flavor"] as Values)["id"]),
    };
  }

  /** Deletes a server outside Pulumi. */
  async lose(prefix: string): Promise<void> {
    await this.#compute.delete(this.server(prefix).id);
  }

  async stop(): Promise<void> {
    this.#server.stop();
    await this.#compute.settle();
    await this.#machines.endAll();
  }

  #answer(method: string, { pathname, searchParams }: URL, body: Values): Answer | Promise<Answer> {
    const [service = "", , ...path] = pathname.split("/").filter(Boolean);
    if (path.length === 0) return this.#versions(service);
    if (!this.isAuthorized) throw unauthorized();
    if (service === "identity") return this.#identity.answer(method, path, body, this.#server.url);
    if (service === "network") return this.#network.answer(method, path, searchParams, body);
    if (service === "load-balancer") return this.#balancers.answer(method, path.slice(1), searchParams, body);
    if (service === "image") return [200, path.length === 1 ? { images: [image] } : image];
    return this.#compute.answer(method, path, searchParams, body);
  }

  /** The provider retries these until its timeout, so a test would otherwise hang without a word. */
  #logIfRetried(request: string, error: unknown): void {
    if (error instanceof Refusal && error.answer[0] !== 409) return;
    const line = `      OpenStack refused ${request}: ${String(error)}`;
    if (!this.#conflicts.has(line)) console.log(line);
    this.#conflicts.add(line);
  }

  #versions(service: string): Answer {
    const id = { identity: "v3", compute: "v2.1", image: "v2" }[service] ?? "v2.0";
    const links = [{ rel: "self", href: `${this.#server.url}/${service}/${id}/` }];
    const range = service === "compute" && { min_version: "2.1", version: "2.90" };
    return [
      200,
      { versions: [{ id: id.includes(".") ? id : `${id}.0`, status: "CURRENT", links, ...range }] },
    ];
  }
}

import { type Answer, Refusal, type Values } from "./json-server.ts";
import type { BalancerBackend, Machines } from "./machines.ts";
import { fixedIpOf, type Item } from "./neutron-rules.ts";
import type { OpenstackNetwork } from "./openstack-network.ts";
import type { BalancerListener, HealthCheck } from "./tcp-balancer.ts";

const proxyVersions: Readonly<Record<string, 1 | 2>> = { PROXY: 1, PROXYV2: 2 };
const operatingStatus = { healthy: "ONLINE", unhealthy: "ERROR", unknown: "OFFLINE" };

/** Octavia. Its items are kept with Neutron's, so nothing that is in use can be deleted. */
export class OpenstackBalancers {
  readonly #network: OpenstackNetwork;
  readonly #machines: Machines;
  readonly #running = new Map<string, BalancerBackend>();

  constructor(network: OpenstackNetwork, machines: Machines) {
    this.#network = network;
    this.#machines = machines;
  }

  async answer(
    method: string,
    path: readonly string[],
    query: URLSearchParams,
    body: Values,
  ): Promise<Answer> {
    const poolId = path[2] === "members" ? path[1] : undefined;
    const own = poolId === undefined ? path : path.slice(2);
    const [kind = "", id = ""] = own;

    if (poolId !== undefined) query.set("pool_id", poolId);
    if (method === "GET" && poolId !== undefined) await this.#recordHealth(poolId);
    if (method === "POST")
      return this.#create(kind, {
        ...(poolId && { pool_id: poolId }),
        ...(body[kind.slice(0, -1)] as Values),
      });
    return method === "DELETE" ? this.#delete(kind, id) : this.#network.answer(method, own, query, body);
  }

  /** A pool takes its members and its monitor with it. */
  async #delete(kind: string, id: string): Promise<Answer> {
    const [before, query] = [this.#network.items.get(id), new URLSearchParams()];
    if (kind === "pools") for (const each of this.#below(id)) this.#network.items.delete(each.id);
    const answer = this.#network.answer("DELETE", [kind, id], query, {});
    if (before?.kind === "loadbalancers") {
      this.#running.delete(id);
      this.#network.answer("DELETE", ["ports", String(before["vip_port_id"])], query, {});
      await this.#machines.end(id);
    }
    return answer;
  }

  /** Configures each load balancer. */
  async sync(): Promise<void> {
    for (const [id, backend] of this.#running) {
      const vip = this.#network.items.get(String(this.#network.items.get(id)?.["vip_port_id"]))!;
      await backend.serve(this.#below(id, "listeners").map((each) => this.#listening(each, vip)));
    }
  }

  async #create(kind: string, given: Values): Promise<Answer> {
    const parent = this.#network.items.get(parentOf(given));
    if (kind !== "loadbalancers" && parent === undefined)
      throw fault(404, `The parent of the ${kind} is not found.`);
    checkNew(kind, given, this.#below(parent?.id, kind));
    const item = this.#network.create(kind, { ...given, provisioning_status: "ACTIVE" });
    if (parent === undefined) await this.#begin(item);
    else item["loadbalancers"] = parent["loadbalancers"] ?? [{ id: parent.id }];
    return [201, { [kind.slice(0, -1)]: item }];
  }

  async #begin(item: Item): Promise<void> {
    const port = this.#network.create("ports", { fixed_ips: [{ subnet_id: item["vip_subnet_id"] }] });
    Object.assign(item, { vip_port_id: port.id, vip_address: fixedIpOf(port)?.ip_address });
    const running = await this.#machines.beginBalancer(item.id);
    await running.attach(this.#network.linkOf(port));
    this.#running.set(item.id, running);
    this.#network.machineAddresses.set(port.id, running.address);
  }

  async #recordHealth(poolId: string): Promise<void> {
    const pool = this.#network.items.get(poolId);
    const listener = this.#network.items.get(String(pool?.["listener_id"]));
    const report = (await this.#running.get(String(listener?.["loadbalancer_id"]))?.health()) ?? {};
    const isMonitored = this.#below(poolId, "healthmonitors").length > 0;
    for (const member of this.#below(poolId, "members")) {
      const health = report[`${String(listener?.["protocol_port"])}/${member.id}`] ?? "unknown";
      member["operating_status"] = isMonitored ? operatingStatus[health] : "NO_MONITOR";
    }
  }

  #below(id: string | undefined, kind?: string): readonly Item[] {
    return this.#network.all(kind).filter((each) => parentOf(each) === id);
  }

  #listening(listener: Item, vip: Item): BalancerListener {
    const [pool] = this.#below(listener.id, "pools");
    const [monitor] = this.#below(pool?.id, "healthmonitors");
    const inside = [String(this.#network.items.get(fixedIpOf(vip)!.subnet_id)?.["cidr"])];
    const allowed = (listener["allowed_cidrs"] ?? []) as string[];
    return {
      port: Number(listener["protocol_port"]),
      from: !this.#network.hasFloatingIp(vip) ? inside : allowed.length > 0 ? allowed : undefined,
      proxyProtocol: proxyVersions[String(pool?.["protocol"])],
      check: monitor && checkOf(monitor),
      members: this.#below(pool?.id, "members").map(({ id, address, weight, admin_state_up, ...member }) => {
        const port = Number(member["protocol_port"]);
        const checkPort = Number(member["monitor_port"] || port);
        const to = this.#network
          .all("ports")
          .find(
            (each) => each["network_id"] === vip["network_id"] && fixedIpOf(each)?.ip_address === address,
          );
        // Security groups also apply to a load balancer.
        const isBlocked =
          to === undefined || ![port, checkPort].every((each) => this.#network.allows(vip, to, each));
        const isDisabled = weight === 0 || admin_state_up === false;
        return { id, address: String(address), port, checkPort, isBlocked, isDisabled };
      }),
    };
  }
}

function fault(status: number, faultstring: string): Refusal {
  return new Refusal(status, { faultcode: "Client", faultstring, debuginfo: null });
}

/** As Octavia's API controllers. `peers` have the same parent. */
function checkNew(kind: string, given: Values, peers: readonly Item[]): void {
  const isTaken = (...keys: readonly string[]): boolean =>
    peers.some((each) => keys.every((key) => each[key] === given[key]));
  if (kind === "listeners" && isTaken("protocol_port"))
    throw fault(
      409,
      `Another listener on this load balancer is already using port ${String(given["protocol_port"])}.`,
    );
  if (kind === "pools" && isTaken("listener_id"))
    throw fault(409, "The listener already has a default pool.");
  if (kind === "healthmonitors" && isTaken()) throw fault(409, "This pool already has a health monitor");
  if (kind === "healthmonitors" && given["url_path"] && !String(given["type"]).startsWith("HTTP"))
    throw fault(400, `url_path is not a valid option for health monitors of type ${String(given["type"])}`);
  if (kind === "members" && isTaken("address", "protocol_port"))
    throw fault(
      409,
      `Another member on this pool is already using ip ${String(given["address"])} on that port`,
    );
}

function checkOf({
  type,
  delay,
  timeout,
  max_retries,
  max_retries_down,
  url_path,
  expected_codes,
}: Item): HealthCheck {
  const statuses = ((expected_codes as string) || "200").split(",");
  return {
    intervalSeconds: Number(delay),
    timeoutSeconds: Number(timeout),
    rise: Number(max_retries),
    fall: Number(max_retries_down || 3),
    startsHealthy: true,
    http: String(type).startsWith("HTTP")
      ? { path: (url_path as string) || "/", tls: type === "HTTPS", statuses }
      : undefined,
  };
}

function parentOf({ pool_id, listener_id, loadbalancer_id }: Values): string {
  return String(pool_id ?? listener_id ?? loadbalancer_id);
}

import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { connect, createServer, type Server, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { inRange } from "./addresses.ts";

/** A port of an emulated load balancer. */
export interface BalancerListener {
  readonly port: number;
  readonly members: readonly BalancerMember[];
  /** The version of the PROXY protocol that members receive. @default - none */
  readonly proxyProtocol?: 1 | 2 | undefined;
  /** @default - all members get traffic */
  readonly check?: HealthCheck | undefined;
  /** @default - everywhere */
  readonly from?: readonly string[] | undefined;
}

export interface BalancerMember {
  /** The cloud's ID of the member. It keeps its health for as long as it keeps its ID. */
  readonly id: string;
  readonly address: string;
  readonly port: number;
  /** As in HAProxy, a check on a port of its own has no PROXY header. @default - `port` */
  readonly checkPort?: number | undefined;
  /** Whether a firewall keeps the load balancer from the member. */
  readonly isBlocked?: boolean;
  /** Whether it gets no new connections. */
  readonly isDisabled?: boolean;
}

export interface HealthCheck {
  readonly intervalSeconds: number;
  readonly timeoutSeconds: number;
  /** How many results in a row make a member healthy, and unhealthy. */
  readonly rise: number;
  readonly fall: number;
  /** Whether a member gets traffic before its first check, as in Octavia. */
  readonly startsHealthy: boolean;
  /** `statuses` are codes, or patterns such as `2??`. @default - a TCP check */
  readonly http?:
    | { readonly path: string; readonly tls: boolean; readonly statuses: readonly string[] }
    | undefined;
}

export type Health = "healthy" | "unhealthy" | "unknown";

/** By `<listener's port>/<member's ID>`. */
export type HealthReport = Readonly<Record<string, Health>>;

interface Watched {
  listener: BalancerListener;
  member: BalancerMember;
  health: Health;
  /** How many results in a row disagreed with `health`. */
  streak: number;
  timer?: NodeJS.Timeout;
}

/**
 * A round-robin TCP load balancer. It never retries on another member, so a client sees every connection that goes to a
 * dead one.
 */
export class TcpBalancer {
  readonly #address: string;
  readonly #servers = new Map<number, Server>();
  readonly #watched = new Map<string, Watched>();
  readonly #sockets = new Set<Socket>();
  #listeners: readonly BalancerListener[] = [];

  constructor(address: string) {
    this.#address = address;
  }

  /** Changes the configuration. Open connections stay. */
  async serve(listeners: readonly BalancerListener[]): Promise<void> {
    this.#listeners = listeners;
    this.#watchMembers();
    for (const [port, server] of this.#servers) {
      if (listeners.some((each) => each.port === port)) continue;
      server.close();
      this.#servers.delete(port);
    }
    const added = listeners.filter(({ port }) => !this.#servers.has(port));
    await Promise.all(added.map(({ port }) => this.#listen(port)));
  }

  health(): Promise<HealthReport> {
    return Promise.resolve(Object.fromEntries([...this.#watched].map(([key, { health }]) => [key, health])));
  }

  async stop(): Promise<void> {
    await this.serve([]);
    for (const socket of this.#sockets) socket.destroy();
  }

  async #listen(port: number): Promise<void> {
    let turn = 0;
    const server = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
      const usable = [...this.#watched.values()].filter(
        (each) => each.listener.port === port && isUsable(each),
      );
      const chosen = usable[turn++ % usable.length];
      const { from = ["0.0.0.0/0"] } = chosen?.listener ?? {};
      const isAllowed = from.some((range) => inRange(range, client.remoteAddress ?? ""));
      if (chosen === undefined || chosen.member.isBlocked || !isAllowed) client.destroy();
      else this.#forward(client, chosen);
    });
    this.#servers.set(port, server);
    await once(server.listen(port, this.#address), "listening");
  }

  #forward(client: Socket, { listener, member }: Watched): void {
    const upstream = connect({ host: member.address, port: member.port, allowHalfOpen: true, noDelay: true });
    if (listener.proxyProtocol) {
      const source = [client.remoteAddress!, client.remotePort!] as const;
      upstream.write(proxyHeader(listener.proxyProtocol, source, [client.localAddress!, listener.port]));
    }
    for (const [one, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      this.#sockets.add(one);
      one.on("error", () => other.destroy()).once("close", () => this.#sockets.delete(one));
      one.pipe(other);
    }
  }

  #watchMembers(): void {
    const wanted = new Map<string, Pick<Watched, "listener" | "member">>(
      this.#listeners.flatMap((listener) =>
        listener.members.map((member) => [`${listener.port}/${member.id}`, { listener, member }] as const),
      ),
    );
    for (const [key, { timer }] of this.#watched) {
      if (wanted.has(key)) continue;
      clearTimeout(timer);
      this.#watched.delete(key);
    }
    for (const [key, settings] of wanted) {
      const known = this.#watched.get(key);
      const watched: Watched = Object.assign(known ?? { health: "unknown" as const, streak: 0 }, settings);
      this.#watched.set(key, watched);
      if (known === undefined) void this.#check(key, watched);
    }
  }

  async #check(key: string, watched: Watched): Promise<void> {
    const { check } = watched.listener;
    if (check !== undefined) record(watched, check, await probe(watched, check));
    if (this.#watched.get(key) !== watched) return;
    watched.timer = setTimeout(() => void this.#check(key, watched), (check?.intervalSeconds ?? 1) * 1000);
  }
}

function isUsable({ listener: { check }, member, health }: Watched): boolean {
  if (member.isDisabled) return false;
  return check === undefined || health === "healthy" || (health === "unknown" && check.startsHealthy);
}

function record(watched: Watched, { rise, fall, startsHealthy }: HealthCheck, isUp: boolean): void {
  const result = isUp ? "healthy" : "unhealthy";
  const isFirst = watched.health === "unknown";
  watched.streak = result === watched.health ? 0 : watched.streak + 1;
  const needed = isFirst && (startsHealthy || !isUp) ? 1 : isUp ? rise : fall;
  if (watched.streak >= needed) Object.assign(watched, { health: result, streak: 0 });
}

async function probe({ listener, member }: Watched, { http, timeoutSeconds }: HealthCheck): Promise<boolean> {
  if (member.isBlocked) return false;
  const { address: host, checkPort: port = member.port } = member;
  const signal = AbortSignal.timeout(timeoutSeconds * 1000);
  const socket = connect({ host, port }).on("error", () => undefined);
  try {
    await once(socket, "connect", { signal });
    if (listener.proxyProtocol && port === member.port) {
      const header = proxyHeader(
        listener.proxyProtocol,
        [socket.localAddress!, socket.localPort!],
        [host, port],
      );
      await new Promise((resolve) => void socket.write(header, resolve));
    }
    if (http === undefined) return true;
    const createConnection = (): Socket =>
      http.tls ? connectTls({ socket, rejectUnauthorized: false }) : socket;
    const asked = request({ host, port, path: http.path, createConnection }).on("error", () => undefined);
    const [response] = (await once(asked.end(), "response", { signal })) as [IncomingMessage];
    const status = String(response.statusCode);
    return http.statuses.some((pattern) => new RegExp(`^${pattern.replaceAll("?", ".")}$`).test(status));
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

type Endpoint = readonly [address: string, port: number];

/** See `doc/proxy-protocol.txt` in HAProxy's sources. */
function proxyHeader(version: 1 | 2, [from, fromPort]: Endpoint, [to, toPort]: Endpoint): Buffer {
  if (version === 1) return Buffer.from(`PROXY TCP4 ${from} ${to} ${fromPort} ${toPort}\r\n`);
  const addresses = `${from}.${to}`.split(".").map(Number);
  const ports = [fromPort, toPort].flatMap((port) => [port >> 8, port & 0xff]);
  return Buffer.from([...Buffer.from("\r\n\r\n\0\r\nQUIT\n"), 0x21, 0x11, 0, 12, ...addresses, ...ports]);
}

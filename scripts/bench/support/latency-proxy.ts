import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";

/** A TCP proxy to a local port that adds network latency, and that can stop responding. */
export class LatencyProxy {
  readonly #sockets = new Set<Socket>();
  readonly #server: Server;
  readonly #host: string;
  #isDead = false;

  private constructor(port: number, roundTripMs: number, host: string) {
    this.#host = host;
    this.#server = createServer((client) => {
      this.#serve(client, port, roundTripMs);
    });
  }

  /** Listens on a free port, and adds this many milliseconds to each round trip. */
  static async to(port: number, roundTripMs: number, host = "127.0.0.1"): Promise<LatencyProxy> {
    const opened = new LatencyProxy(port, roundTripMs, host);
    opened.#server.listen(0, host);
    await once(opened.#server, "listening");
    return opened;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** From now on, accepts connections and never responds, like a powered-off host behind a load balancer. */
  die(): void {
    this.#isDead = true;
    for (const socket of this.#sockets) socket.destroy();
  }

  revive(): void {
    this.#isDead = false;
    for (const socket of this.#sockets) socket.destroy();
  }

  close(): void {
    this.die();
    this.#server.close();
  }

  #serve(client: Socket, port: number, roundTripMs: number): void {
    this.#keep(client);
    if (this.#isDead) return;
    const server = connect({ host: this.#host, port, noDelay: true });
    client.setNoDelay(true);
    this.#keep(server);
    const opened = performance.now();
    // A handshake takes a round trip before the first byte may leave.
    pass(client, server, () => Math.max(roundTripMs / 2, opened + 1.5 * roundTripMs - performance.now()));
    pass(server, client, () => roundTripMs / 2);
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => socket.destroy());
    socket.once("close", () => this.#sockets.delete(socket));
  }
}

/** Forwards data in order, after the delay. */
export function pass(from: Socket, to: Socket, delayMs: () => number): void {
  let due = 0;
  // Timers with different delays may fire out of order.
  const queue: (() => void)[] = [];
  const later = (work: () => void): void => {
    due = Math.max(due, performance.now() + delayMs());
    queue.push(work);
    setTimeout(() => queue.shift()?.(), Math.max(0, due - performance.now()));
  };
  from.on("data", (chunk: Buffer) => {
    later(() => {
      if (!to.destroyed) to.write(chunk);
    });
  });
  from.once("close", () => {
    later(() => to.destroy());
  });
}

import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";

/** The workers of the provider in this folder. Each serves HTTP on a node port from its join until its removal. */
export class SimulatedNodes {
  /** Such as `join general-1-1a2b3`, in the order in which they were accepted. */
  readonly events: string[] = [];
  /** Called before an event takes effect. Throw to fail it. */
  onEvent: (event: string, host: string) => void | Promise<void> = () => undefined;
  readonly #nodes = new Map<string, Server>();
  readonly #addressOf: (host: string) => string;
  readonly #server = createServer(({ url = "" }, response) => {
    const [, event = "", host = ""] = url.split("/");
    this.#handle(event, host).then(
      () => response.end(),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  });

  constructor(addressOf: (host: string) => string) {
    this.#addressOf = addressOf;
  }

  /** The workers that have joined and not left. */
  get names(): readonly string[] {
    return [...this.#nodes.keys()].sort();
  }

  /** Returns the provider's environment. */
  async start(): Promise<Record<string, string>> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return { SIMULATED_NODES_URL: `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}` };
  }

  stop(): void {
    for (const server of [this.#server, ...this.#nodes.values()]) server.close();
  }

  async #handle(event: string, host: string): Promise<void> {
    // Both operations are idempotent.
    if (this.#nodes.has(host) === (event === "join")) return;
    await this.onEvent(event, host);
    this.events.push(`${event} ${host}`);
    if (event === "leave") {
      this.#nodes.get(host)?.close();
      this.#nodes.delete(host);
      return;
    }
    const node = createServer((_request, response) => response.end(host));
    this.#nodes.set(host, node);
    await once(node.listen(30_080, this.#addressOf(host)), "listening");
  }
}

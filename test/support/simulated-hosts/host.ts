import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import pLimit from "p-limit";
import type { Identity } from "../../../clusters/identity.ts";
import { MemoryCluster } from "../kube/memory-cluster.ts";
import { makeKey, type SshServer, startSshServer } from "../ssh/ssh-server.ts";
import { serveApi } from "./api-front.ts";
import { agentPort, type HostChange, type HostState, nodeSoftware } from "./protocol.ts";

/** A `MemoryCluster` or a `RealApiServer`. */
export interface NodeApi {
  readonly kubeconfig: string;
  readonly stop: () => Promise<void>;
}

export interface NodeOptions {
  /** Starts the API server when the host initializes a cluster. A reset stops it. @default - a `MemoryCluster` */
  readonly startApi?: (ca: Identity["ca"]) => Promise<NodeApi>;
  /** The loopback address of a machine that already has an SSH server. @default - a new address and SSH server */
  readonly machine?: string;
}

let lastAddress = 1;

/** Two test processes may run at the same time. */
export function newLoopbackAddress(): string {
  lastAddress += 1;
  const subnet = ((process.pid >> 2) + Math.floor(lastAddress / 250)) % 256;
  return `127.${251 + (process.pid % 4)}.${subnet}.${2 + (lastAddress % 250)}`;
}

/** A host on a loopback address for the provider in this folder. Its disk is an object in the test's process. */
export class SimulatedNode {
  readonly name: string;
  readonly address: string;
  state: HostState = { snapshots: [], installed: [] };
  /** Every change so far, such as "claim", "install kubelet", "initialize" and "reset". */
  readonly changes: string[] = [];
  /** Called before a change takes effect. Throw to fail it. */
  onChange: (what: string) => void | Promise<void> = () => undefined;
  readonly #options: NodeOptions;
  readonly #keys = { login: makeKey(), host: makeKey() };
  readonly #inTurn = pLimit(1);
  readonly #agent = createServer((request, response) => {
    this.#inTurn(() => this.#answer(request)).then(
      () => response.end(JSON.stringify(this.state)),
      (error: unknown) => response.writeHead(500).end(String(error)),
    );
  });
  #cluster: { readonly api: NodeApi; readonly ca: Identity["ca"] } | undefined;
  #ssh: SshServer | undefined;
  #closeApi: (() => Promise<void>) | undefined;

  private constructor(name: string, options: NodeOptions) {
    this.name = name;
    this.address = options.machine ?? newLoopbackAddress();
    this.#options = options;
  }

  static async start(name: string, options: NodeOptions = {}): Promise<SimulatedNode> {
    const node = new SimulatedNode(name, options);
    await node.setReachable(true);
    return node;
  }

  /** The host's entry in the `hosts` of a `BareMetalCluster`. */
  get args(): { address: string; ssh: { port: number; privateKey: string } } {
    return { address: this.address, ssh: { port: 2222, privateKey: this.#keys.login.privateKey } };
  }

  get isReachable(): boolean {
    return this.#agent.listening;
  }

  get hostKey(): string {
    return this.#keys.host.publicKey;
  }

  /** Whether the host is a working node of some cluster. */
  get isHealthy(): boolean {
    const { owner, etcd, installed } = this.state;
    const isComplete = owner?.role === "worker" || (etcd !== undefined && installed.includes("services"));
    return isComplete && nodeSoftware.every((name) => installed.includes(name));
  }

  /** Uninstalls something that the next `pulumi up` must install again. */
  drift(name = "kubelet"): void {
    this.state.installed = this.state.installed.filter((each) => each !== name);
  }

  /** An unreachable host refuses all connections, and keeps its disk. */
  async setReachable(isReachable: boolean): Promise<void> {
    if (isReachable === this.#agent.listening) return;
    if (isReachable) {
      await once(this.#agent.listen(agentPort, this.address), "listening");
      if (this.#options.machine === undefined) this.#ssh = await this.#startSsh();
    } else {
      this.#agent.close().closeAllConnections();
      await this.#ssh?.stop();
    }
    await this.#updateApi();
  }

  async stop(): Promise<void> {
    await this.setReachable(false);
    await this.#reset();
  }

  #startSsh(): Promise<SshServer> {
    return startSshServer({
      authorized: [this.#keys.login.publicKey],
      hostKeys: [this.#keys.host.privateKey],
      address: this.address,
      port: this.args.ssh.port,
      // A command would run on the computer of the test.
      profile: "echo A simulated host runs no commands >&2; exit 127",
      route: (to) => (to === this.address ? to : undefined),
    });
  }

  async #answer(request: IncomingMessage): Promise<void> {
    if (request.method === "GET") return;
    const change = JSON.parse(await text(request)) as HostChange;
    const what = change.what === "install" ? `install ${change.name}` : change.what;
    await this.onChange(what);
    this.changes.push(what);
    if (change.what === "claim") this.state.owner = change.owner;
    else if (change.what === "install") this.state.installed = [...this.state.installed, change.name].sort();
    else if (change.what === "initialize") await this.#initialize(change.ca);
    else await this.#reset();
  }

  async #initialize(ca: Identity["ca"]): Promise<void> {
    const { startApi = () => MemoryCluster.start() } = this.#options;
    await this.#cluster?.api.stop();
    this.#cluster = { api: await startApi(ca), ca };
    this.state.etcd = randomUUID();
    this.state.snapshots.push(`snapshot-${this.state.etcd}`);
    await this.#updateApi();
  }

  async #reset(): Promise<void> {
    this.state = { snapshots: [], installed: [] };
    await this.#cluster?.api.stop();
    this.#cluster = undefined;
    await this.#updateApi();
  }

  async #updateApi(): Promise<void> {
    await this.#closeApi?.();
    const cluster = this.#agent.listening ? this.#cluster : undefined;
    this.#closeApi = cluster && (await serveApi(this.address, cluster.ca, cluster.api.kubeconfig));
  }
}

import { connect } from "node:net";
import { KeelsonError } from "../../../internal/errors.ts";
import { withFailover } from "../../../internal/kube/failover.ts";
import { ByteReader } from "../../../internal/ssh/byte-reader.ts";
import type { Connection, RunnerPool } from "../../../internal/ssh/runner.ts";
import { leaveCommand, listenForSocks } from "../../../internal/ssh/socks.ts";
import type { SocksListener, SocksOptions } from "../../../internal/ssh/socks.ts";
import { pause } from "../../../internal/waiting/pause.ts";

/**
 * Settings of the SOCKS proxy through which Pulumi's Kubernetes provider reaches a private API server over SSH. Holds
 * secrets.
 */
export interface ApiProxySettings {
  /** The local port that the kubeconfig's `proxy-url` points to. */
  readonly port: number;
  readonly user: string;
  readonly password: string;
  /**
   * The passwords from before CA rotations. The previous run's provider knows only one of them, and so does the
   * kubeconfig of an interrupted rotation.
   * @default []
   */
  readonly formerPasswords?: readonly string[];
  /** The port of the API servers. */
  readonly apiPort: number;
  /** The control-plane hosts, by name. */
  readonly hosts: Readonly<Record<string, { readonly nodeAddress: string; readonly connection: Connection }>>;
}

export interface ApiProxy {
  close(): Promise<void>;
}

const staggerMs = 3000;
const retryMs = 1000;
const answerMs = 5000;
const exitMs = 500;
const attempts = 5;

/**
 * Starts the proxy. Pulumi may start several providers for one cluster in a run, the first ones with the previous run's
 * settings, and two runs may want the same port. The newest provider takes over the port; when it exits, an older one
 * takes it back.
 *
 * @throws KeelsonError KEELSON_LOCKED if an unrelated process uses the port
 */
export async function openApiProxy(settings: ApiProxySettings, pool: RunnerPool): Promise<ApiProxy> {
  const proxy = new Proxy(settings, pool);
  await proxy.open();
  return proxy;
}

class Proxy implements ApiProxy {
  readonly #options: SocksOptions;
  readonly #listeners: SocksListener[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor({ apiPort, hosts, ...login }: ApiProxySettings, pool: RunnerPool) {
    const ways = Object.entries(hosts).map(
      ([name, { connection, nodeAddress }]) =>
        () =>
          pool.get(name, connection).dial(nodeAddress, apiPort),
    );
    this.#options = {
      ...login,
      // The requested destination is ignored: the proxy only ever connects to the cluster's API servers.
      dial: withFailover(ways, staggerMs, (late) => late.destroy()),
      onLeave: () => {
        this.#timer = setInterval(() => void this.#listen().catch(() => undefined), retryMs).unref();
      },
    };
  }

  async open(): Promise<void> {
    for (let attempt = 1; !(await this.#listen()); attempt += 1) {
      if (attempt < attempts && (await requestPortRelease(this.#options))) continue;
      // Pulumi ends the previous provider while it configures this one, so the request may get no answer.
      await pause(exitMs);
      if (await this.#listen()) return;
      throw portTaken(this.#options.port);
    }
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#listeners.map((listener) => listener.close()));
  }

  async #listen(): Promise<boolean> {
    const listener = await listenIfFree(this.#options);
    if (listener === undefined) return false;
    clearInterval(this.#timer);
    this.#listeners.push(listener);
    return true;
  }
}

async function listenIfFree(options: SocksOptions): Promise<SocksListener | undefined> {
  try {
    return await listenForSocks(options);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EADDRINUSE") return undefined;
    throw error;
  }
}

/** Asks the process on the port to release it. Succeeds if that is a keelson provider for the same cluster. */
async function requestPortRelease(options: SocksOptions): Promise<boolean> {
  const { port, user, password, formerPasswords = [] } = options;
  for (const each of [password, ...formerPasswords]) if (await sendLeave(port, user, each)) return true;
  return false;
}

async function sendLeave(port: number, user: string, password: string): Promise<boolean> {
  const socket = connect({ host: "127.0.0.1", port });
  const failed = new AbortController();
  socket.on("error", () => {
    failed.abort();
  });
  const signal = AbortSignal.any([failed.signal, AbortSignal.timeout(answerMs)]);
  const lengthAnd = (text: string): Buffer => Buffer.concat([Buffer.from([text.length]), Buffer.from(text)]);
  const login = [Buffer.from([5, 1, 2, 1]), lengthAnd(user), lengthAnd(password)];
  try {
    socket.write(Buffer.concat([...login, Buffer.from([5, leaveCommand, 0, 1, 0, 0, 0, 0, 0, 0])]));
    return (await new ByteReader(socket, signal).take(6)).equals(Buffer.from([5, 2, 1, 0, 5, 0]));
  } catch {
    // The other process may just have exited.
    return failed.signal.aborted;
  } finally {
    socket.destroy();
  }
}

function portTaken(port: number): KeelsonError {
  return new KeelsonError(
    "KEELSON_LOCKED",
    `Cannot start the SSH proxy to the cluster's API server: port 127.0.0.1:${String(port)} is already in use`,
    { fix: "Stop the process that listens on the port, or set apiProxyPort on the cluster to a free port" },
  );
}

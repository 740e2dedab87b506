import { connect } from "node:net";
import type { Duplex } from "node:stream";
import { KeelsonError } from "../errors.ts";
import { type Access, readAccess } from "./access.ts";
import { DialingAgent } from "./dialing-agent.ts";
import type { Dial, DialingAgentOptions } from "./dialing-agent.ts";
import { hasStatus } from "./errors.ts";
import { environmentProxy, proxyDial } from "./proxy.ts";
import type { BorrowedClient, KubeRequest } from "./request.ts";
import { quickMs, sendWithRetries } from "./request-retries.ts";
import { type RetryPolicy, withRetryPolicy } from "./retry-policy.ts";
import { sendRequest, type ReportProblem } from "./send-request.ts";

export type { BorrowedClient, KubeRequest } from "./request.ts";

const connectTimeoutMs = 15_000;
/** Any API server of a cluster will do, so the next one is tried well within the `connectingMs` of callers. */
const nextServerMs = 400;

export interface KubeClientOptions {
  /** The kubeconfig as text, a file path, base64 or a parsed object. A secret. */
  readonly kubeconfig: string | object;
  /** The context to use. @default - the current context, or the only one */
  readonly context?: string;
  /**
   * Ways to open a connection to the API server, tried in order until one succeeds.
   * @default - a direct connection, or one through the kubeconfig's proxy
   */
  readonly dials?: readonly Dial[];
  /** The name that the server's certificate must have. @default - the kubeconfig's */
  readonly serverName?: string;
  /**
   * How many requests may queue for busy connections before another one is opened. Opening one takes as long as three
   * requests and as much CPU time as ten, but a slow request delays those queued behind it.
   * @default 0
   */
  readonly maxWaiting?: number;
  /**
   * How long a request may wait for a connection, in milliseconds, before the server counts as unreachable and is not
   * retried.
   * @default - the request's timeout
   */
  readonly connectingMs?: number;
  /** Multiplies the timeouts of requests, and `connectingMs`. Not for use within `withTimeoutScale`. @default 1 */
  readonly timeoutScale?: number | undefined;
  /**
   * The environment variables of a credential plugin. Their HTTPS_PROXY is tried if there is no direct connection.
   * @default - a plugin gets `process.env`, and HTTPS_PROXY is not used
   */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** The failures to wait out. @default - a request fails within seconds, as probes and previews need */
  readonly retries?: RetryPolicy | undefined;
}

/** A thin client: raw JSON in and out, so no field is lost that a model does not know. */
export interface KubeClient extends BorrowedClient {
  /** Closes the connections. */
  close(): void;
}

/** Creates a client for a context of a kubeconfig. */
export function kubeClient(options: KubeClientOptions): Promise<KubeClient> {
  return new Promise((resolve) => {
    resolve(openClient(options));
  });
}

function openClient(options: KubeClientOptions): KubeClient {
  const { serverName: servername, dials, retries, maxWaiting = 0, connectingMs = Infinity } = options;
  const { timeoutScale = 1 } = options;
  const read = readAccess(options.kubeconfig, options, options.env);
  const access = servername === undefined ? read : { ...read, tls: { ...read.tls, servername } };
  const agent = new DialingAgent(access, {
    ...(dials ? { dials } : usualDials(access, options.env)),
    isThroughHosts: dials !== undefined,
    maxWaiting,
  });
  const once = async <Answer>(wanted: KubeRequest, report?: ReportProblem): Promise<Answer> => {
    const { headers } = await access.credentials();
    const context = { access, agent, headers, connectingMs, timeoutScale, ...(report && { report }) };
    return sendRequest<Answer>(context, wanted);
  };
  const withLogin = async <Answer>(wanted: KubeRequest, report: ReportProblem): Promise<Answer> => {
    try {
      return await once<Answer>(wanted, report);
    } catch (error) {
      // The credentials may have been revoked before their stated expiry.
      if (!hasStatus(error, 401) || !access.credentials.forget()) throw error;
      return once<Answer>(wanted, report);
    }
  };
  const request = <Answer>(wanted: KubeRequest): Promise<Answer> =>
    sendWithRetries(wanted, {
      agent,
      send: (report) => withLogin<Answer>(wanted, report),
      isReady: () => isReady(once, wanted.signal),
    });
  const client: BorrowedClient = {
    request,
    find: async (path, options) => {
      try {
        return await request({ ...options, path });
      } catch (error) {
        if (hasStatus(error, 404)) return undefined;
        throw error;
      }
    },
  };
  let isClosed = false;
  const isCancelled = (): boolean => isClosed || retries?.isCancelled?.() === true;
  return {
    ...(retries ? withRetryPolicy(client, { ...retries, isCancelled }) : client),
    close: () => {
      isClosed = true;
      agent.destroy();
    },
  };
}

/** A kubeconfig's own proxy is responsible for choosing a server that works. */
function usualDials(
  access: Access,
  env: KubeClientOptions["env"],
): Pick<DialingAgentOptions, "dials" | "staggerMs"> {
  const { proxyUrl, others = [] } = access;
  if (proxyUrl !== undefined) return { dials: [proxyDial(proxyUrl)] };
  const dials = [dialDirectly, ...environmentProxy(access, env)].flatMap((dial) => [
    dial,
    ...others.map((other) => () => dial(other.host, other.port)),
  ]);
  return { dials, ...(others.length > 0 && { staggerMs: nextServerMs }) };
}

/** Any user may read /readyz, but until the server has loaded its RBAC roles even that is forbidden. */
async function isReady(
  ask: (request: KubeRequest) => Promise<unknown>,
  signal?: AbortSignal,
): Promise<boolean> {
  try {
    await ask({ path: "/readyz", timeoutMs: quickMs, ...(signal && { signal }) });
    return true;
  } catch (error) {
    if (KeelsonError.is(error) && error.code !== "KEELSON_ABORTED") return false;
    throw error;
  }
}

function dialDirectly(host: string, port: number): Promise<Duplex> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, timeout: connectTimeoutMs });
    // An attempt that another one has overtaken must not keep the process alive. The request's own timer does that.
    socket.unref();
    socket.once("connect", () => {
      socket.setTimeout(0).ref();
      socket.off("error", reject);
      resolve(socket);
    });
    socket.once("timeout", () => socket.destroy(new Error("the connection attempt timed out")));
    socket.once("error", reject);
  });
}

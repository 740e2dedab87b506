import { KubeApi } from "../../internal/kube/api.ts";
import { readLimited } from "../../internal/toolchain/read-input.ts";
import { sizeLimits } from "../../internal/validation/input-limits.ts";
import { queryDefaults } from "../waves/probes.ts";
import type { PrometheusAddress, PrometheusProbe, PrometheusService } from "../waves/probes.ts";
import type { TargetCluster } from "../../delivery/index.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { KubeError } from "../../internal/kube/errors.ts";
import { evaluateResponse, type Measurement } from "./prometheus-response.ts";

const path = "/api/v1/query";

/** Repeats one Prometheus probe while a cluster is being verified. */
export class PrometheusWatch {
  readonly #probe: PrometheusProbe;
  readonly #target: TargetCluster;
  readonly #namespace: string;
  #last: Measurement = { state: "unknown", reason: "has not been queried yet" };
  #next = Number.NEGATIVE_INFINITY;
  #failures = 0;

  constructor(probe: PrometheusProbe, target: TargetCluster, namespace: string) {
    this.#probe = probe;
    this.#target = target;
    this.#namespace = namespace;
  }

  /** Queries Prometheus, or returns the last result within the interval. Reaching `failureLimit` is also `refused`. */
  async measure(signal: AbortSignal): Promise<Measurement> {
    if (performance.now() < this.#next) return this.#last;
    const { intervalSeconds = queryDefaults.intervalSeconds, failureLimit = Infinity } = this.#probe;
    const response = await this.#send(signal);
    const measured: Measurement =
      typeof response === "string"
        ? { state: "unknown", reason: `did not respond: ${response}` }
        : evaluateResponse(response.status, response.body, this.#probe);
    if (measured.state === "outside") this.#failures += 1;
    else if (measured.state === "within") this.#failures = 0;
    const state = this.#failures >= failureLimit ? "refused" : measured.state;
    this.#last = { state, reason: measured.reason === "" ? "" : `Prometheus ${measured.reason}` };
    this.#next = performance.now() + intervalSeconds * 1000;
    return this.#last;
  }

  async #send(signal: AbortSignal): Promise<QueryResult> {
    const timeoutMs = (this.#probe.timeoutSeconds ?? queryDefaults.timeoutSeconds) * 1000;
    const request = { query: { query: this.#query(), timeout: `${timeoutMs}ms` }, timeoutMs, signal };
    try {
      return "url" in this.#probe
        ? await queryAddress(this.#probe, request)
        : await this.#queryService(this.#probe, request);
    } catch (error) {
      if (!isUnreachable(error)) throw error;
      return "the request timed out";
    }
  }

  async #queryService(
    { service, namespace = this.#namespace, port, path: prefix = "" }: PrometheusService,
    { query, signal, timeoutMs }: Request,
  ): Promise<QueryResult> {
    const api = new KubeApi(this.#target.client, signal, timeoutMs);
    try {
      const body = await api.proxy({ namespace, name: service, port }, `${prefix}${path}`, { query });
      return { status: 200, body };
    } catch (error) {
      if (!(error instanceof KubeError)) throw error;
      return { status: error.status, body: parseBody(error.serverMessage) };
    }
  }

  // Placeholders are inside PromQL string literals, so their values are escaped.
  #query(): string {
    const values: Readonly<Record<string, string>> = {
      cluster: this.#target.name,
      namespace: this.#namespace,
    };
    return this.#probe.query.replaceAll(/\{\{(\w+)\}\}/gu, (_, name: string) => escape(values[name] ?? ""));
  }
}

/**
 * Checks that the credentials of all probes are set, before a rollout depends on them.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT
 */
export function requireCredentials(probes: readonly PrometheusProbe[]): void {
  for (const probe of probes) if ("url" in probe) authorizationFor(probe);
}

/** The Authorization header for a Prometheus, if it needs one. Throws if the variable is unset or malformed. */
function authorizationFor({ authorizationFrom: variable }: PrometheusAddress): string | undefined {
  if (variable === undefined) return undefined;
  const value = process.env[variable]?.trim() ?? "";
  if (/^[\x21-\x7e]+ [\x20-\x7e]+$/u.test(value)) return value;
  const state =
    value === ""
      ? `the environment variable ${variable} is not set`
      : `the environment variable ${variable} does not have the form "<scheme> <credentials>"`;
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot query Prometheus: ${state}`, {
    fix: `Set ${variable} to the value of the Authorization header, such as "Bearer <token>"`,
  });
}

/** The response, or the reason why there was none. */
type QueryResult = string | { readonly status: number; readonly body: unknown };

interface Request {
  readonly query: Readonly<Record<string, string>>;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

async function queryAddress(
  address: PrometheusAddress,
  { query, timeoutMs, signal }: Request,
): Promise<QueryResult> {
  const authorization = authorizationFor(address);
  const url = `${address.url.replace(/\/+$/u, "")}${path}?${new URLSearchParams(query).toString()}`;
  try {
    const response = await fetch(url, {
      headers: { accept: "application/json", ...(authorization !== undefined && { authorization }) },
      // A redirect must not send the credentials to another address.
      redirect: "manual",
      signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
    });
    const body = await readLimited(response.body, sizeLimits.response, "the result of the query");
    return { status: response.status, body: parseBody(body.toString()) };
  } catch (error) {
    return reasonOf(error);
  }
}

function parseBody(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text.trim();
  }
}

// A failed fetch always has the same message. The real reason is in its cause.
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return "the request failed";
  if (KeelsonError.is(error)) return error.message;
  if (error.name === "TimeoutError") return "the request timed out";
  const { code, message } = (error.cause ?? error) as { readonly code?: string; readonly message?: string };
  return code ?? message ?? error.name;
}

function escape(text: string): string {
  return text.replaceAll(/["'`\\\n]/gu, (sign) => `\\x${sign.charCodeAt(0).toString(16).padStart(2, "0")}`);
}

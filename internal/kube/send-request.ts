import type { IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { createGunzip } from "node:zlib";
import { KeelsonError } from "../errors.ts";
import { scaled } from "../waiting/timeout-scale.ts";
import { yamlSafeJson } from "../validation/yaml-safe-json.ts";
import type { Access } from "./access.ts";
import type { KubeRequest, Method } from "./request.ts";
import type { Credentials } from "./credentials.ts";
import type { DialingAgent } from "./dialing-agent.ts";
import { KubeError } from "./errors.ts";

const defaultTimeoutMs = 15_000;
/** A silent stream cannot be told from a broken connection, so it ends after this time. */
const idleStreamMs = 300_000;
const maxResponseBytes = 256 * 1024 * 1024;

/** An unhealthy server accepts connections but fails requests. An unreachable one accepts no connections. */
export type ServerProblem = "unhealthy" | "unreachable";
export type ReportProblem = (problem: ServerProblem) => void;

/** What is needed to send a request to its server. */
export interface RequestContext {
  readonly access: Access;
  readonly agent: DialingAgent;
  readonly headers: Credentials["headers"];
  readonly connectingMs: number;
  readonly timeoutScale: number;
  readonly report?: ReportProblem;
}

/** The statuses of an API server that cannot reach etcd. */
const unhealthyStatuses = new Set([500, 504]);

/**
 * Sends a request once, without retries.
 *
 * @throws the errors of `KubeClient.request`
 */
export function sendRequest<Answer>(context: RequestContext, request: KubeRequest): Promise<Answer> {
  const { access, agent, headers, connectingMs, timeoutScale, report } = context;
  const { method = "GET", path, query, body, contentType = "application/json" } = request;
  const search = query === undefined ? "" : `?${new URLSearchParams(query).toString()}`;
  const payload = body === undefined ? undefined : Buffer.from(yamlSafeJson(body));
  return new Promise((resolve, reject) => {
    let isStreaming = false;
    const fail = (error: Error): void => {
      if (!isStreaming) reject(unavailable(request, context, error));
    };
    const finished = agent.begin({ isStream: request.onText !== undefined });
    const outgoing = httpsRequest(
      {
        agent,
        host: access.host,
        port: access.port,
        method,
        path: `${access.basePath}${path}${search}`,
        headers: {
          ...headers,
          Accept: request.accept ?? "application/json",
          // Compression would hold back the lines of a stream.
          ...(request.onText === undefined && { "Accept-Encoding": "gzip" }),
          ...(payload && { "Content-Type": contentType, "Content-Length": payload.length }),
        },
        ...(request.signal && { signal: request.signal }),
      },
      (answer) => {
        if (request.onText !== undefined && answer.statusCode === 200) {
          isStreaming = true;
          outgoing.setTimeout(idleStreamMs);
          answer.setEncoding("utf8").on("data", request.onText).on("error", fail);
          answer.once("close", () => {
            resolve(undefined as Answer);
          });
          return;
        }
        const chunks: Buffer[] = [];
        let size = 0;
        const content = isCompressed(answer) ? answer.pipe(createGunzip()) : answer;
        content.on("data", (chunk: Buffer) => {
          size += chunk.length;
          if (size > maxResponseBytes) content.destroy(new Error("the response is larger than 256 MiB"));
          else chunks.push(chunk);
        });
        answer.once("error", fail);
        content.once("error", (error: Error) => {
          fail(error);
          answer.destroy();
        });
        content.once("end", () => {
          if (unhealthyStatuses.has(answer.statusCode ?? 0)) report?.("unhealthy");
          for (const warning of warningsOf(answer)) request.onWarning?.(warning);
          settle(request, answer, Buffer.concat(chunks).toString("utf8"), {
            resolve: (body) => {
              resolve(body as Answer);
            },
            reject,
          });
        });
      },
    );
    const factor = request.isTimeoutFixed === true ? 1 : timeoutScale;
    const timeoutMs = (request.timeoutMs ?? scaled(defaultTimeoutMs)) * factor;
    agent.limitConnecting(outgoing, Math.min(timeoutMs, connectingMs * timeoutScale), () => {
      report?.("unreachable");
      fail(new Error("the connection attempt timed out"));
      outgoing.destroy();
    });
    outgoing.setTimeout(timeoutMs, () => {
      report?.("unhealthy");
      outgoing.destroy(new Error("the request timed out"));
    });
    outgoing.once("error", fail).once("close", finished);
    outgoing.end(payload);
  });
}

/** An app behind the API server's proxy may name the encoding of an empty body, which is no gzip stream. */
function isCompressed({ headers, statusCode }: IncomingMessage): boolean {
  return headers["content-encoding"] === "gzip" && headers["content-length"] !== "0" && statusCode !== 204;
}

function settle(
  request: KubeRequest,
  { statusCode: status = 0, headers }: IncomingMessage,
  text: string,
  promise: { resolve: (answer: unknown) => void; reject: (error: Error) => void },
): void {
  const seconds = Number(headers["retry-after"] ?? NaN);
  const wait = Number.isFinite(seconds) ? { retryAfterMs: Math.max(seconds, 0) * 1000 } : {};
  if (status >= 400) promise.reject(new KubeError(describeRequest(request), status, text, wait));
  else promise.resolve(request.isText === true ? text : parseBody(text));
}

/** The API server sends each warning as `299 - "text"`, in UTF-8, which Node reads as Latin-1. */
function warningsOf({ headers }: IncomingMessage): readonly string[] {
  const header = Buffer.from(headers.warning ?? "", "latin1").toString();
  return [...header.matchAll(/299 \S+ "((?:[^"\\]|\\.)*)"/gu)].map(([, quoted = ""]) =>
    quoted.replaceAll(/\\(.)/gu, "$1").replaceAll(/\p{Cc}/gu, " "),
  );
}

/** Health endpoints answer with plain text, everything else with JSON. */
function parseBody(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

function unavailable(request: KubeRequest, { access, agent }: RequestContext, error: Error): KeelsonError {
  if (KeelsonError.is(error)) return error;
  if (request.signal?.aborted === true) {
    return new KeelsonError("KEELSON_ABORTED", `Cannot ${describeRequest(request)}: the run was cancelled`);
  }
  return (
    agent.tlsErrorOf(error) ??
    new KeelsonError(
      "KEELSON_API_UNAVAILABLE",
      `Cannot ${describeRequest(request)} at ${access.host}:${String(access.port)}: ${access.mask(error.message)}`,
      { cause: error },
    )
  );
}

/** Describes a request for messages, such as `read /api/v1/nodes`. */
export function describeRequest({ method = "GET", path }: KubeRequest): string {
  const verbs: Record<Method, string> = {
    GET: "read",
    POST: "create an object in",
    PUT: "replace",
    PATCH: "patch",
    DELETE: "delete",
  };
  return `${verbs[method]} ${path}`;
}

import "reflect-metadata";
import { webcrypto } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { gzipSync } from "node:zlib";
import * as x509 from "@peculiar/x509";
import { parse } from "yaml";

/** One request as the server saw it. */
export interface RecordedRequest {
  readonly method: string;
  readonly path: string;
  readonly query: Readonly<Record<string, string>>;
  readonly headers: IncomingMessage["headers"];
  /** Parsed JSON; undefined if there was none. */
  readonly body: unknown;
}

/** The status and body of a response. `cut` closes the connection instead of responding. */
export type Answer =
  | {
      readonly status?: number;
      readonly body?: unknown;
      /** The `Retry-After` header, in seconds. */
      readonly retryAfter?: string;
      readonly headers?: Readonly<Record<string, string>>;
    }
  | "cut"
  | "silence";

/** An in-process HTTPS server that fakes an API server. */
export interface ApiServer {
  readonly port: number;
  /** PEM. */
  readonly certificate: string;
  /** A kubeconfig that trusts the server and presents a token. */
  readonly kubeconfig: string;
  readonly seen: RecordedRequest[];
  readonly connections: () => number;
  /** How many connections resumed an earlier TLS session. */
  readonly resumed: () => number;
  readonly stop: () => Promise<void>;
  /** Listens on the same address again, after `stop`. */
  readonly restart: () => Promise<unknown>;
}

/** Starts a server with a self-signed certificate, unless one is `issued`. The test supplies its responses. */
export async function startApiServer(
  answer: (request: RecordedRequest) => Answer | Promise<Answer>,
  { host, port: wantedPort } = { host: "127.0.0.1", port: 0 },
  issued?: { readonly certificate: string; readonly privateKey: string },
): Promise<ApiServer> {
  const { certificate, privateKey } = issued ?? (await selfSigned(host));
  const seen: RecordedRequest[] = [];
  const sockets = new Set<Socket>();
  let connections = 0;
  let resumed = 0;
  const server = createServer({ cert: certificate, key: privateKey }, (incoming, outgoing) => {
    void receive(incoming).then(
      async (request) => {
        seen.push(request);
        reply(outgoing, await answer(request));
      },
      (error: unknown) => {
        // A client that is killed leaves its request incomplete.
        if (!incoming.readableAborted) throw error;
      },
    );
  });
  // The idle timeout of kube-apiserver.
  server.keepAliveTimeout = 90_000;
  server.on("secureConnection", (socket) => {
    connections += 1;
    if (socket.isSessionReused()) resumed += 1;
  });
  server.on("connection", (socket: Socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
  });
  await once(server.listen(wantedPort, host), "listening");
  const { port } = server.address() as AddressInfo;
  return {
    port,
    certificate,
    kubeconfig: kubeconfigFor(`https://${host}:${port}`, certificate),
    seen,
    connections: () => connections,
    resumed: () => resumed,
    restart: () => once(server.listen(port, host), "listening"),
    stop: () =>
      new Promise((resolve) => {
        server.close(() => {
          resolve();
        });
        for (const socket of sockets) socket.destroy();
      }),
  };
}

/** A kubeconfig for a server, with a token. */
export function kubeconfigFor(server: string, certificate: string, token = "a-test-token"): string {
  return JSON.stringify({
    apiVersion: "v1",
    kind: "Config",
    clusters: [
      {
        name: "test",
        cluster: { server, "certificate-authority-data": Buffer.from(certificate).toString("base64") },
      },
    ],
    users: [{ name: "test", user: { token } }],
    contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
    "current-context": "test",
  });
}

async function receive(incoming: IncomingMessage): Promise<RecordedRequest> {
  const text = Buffer.concat((await incoming.toArray()) as Buffer[]).toString();
  const url = new URL(incoming.url ?? "/", "https://server");
  return {
    method: incoming.method ?? "",
    path: url.pathname,
    query: Object.fromEntries(url.searchParams),
    headers: incoming.headers,
    body: text === "" ? undefined : parseBody(text),
  };
}

/** Pulumi's Kubernetes provider applies objects as YAML. */
function parseBody(text: string): unknown {
  return text.startsWith("apiVersion:") ? parse(text) : JSON.parse(text);
}

function reply(outgoing: ServerResponse, answer: Answer): void {
  if (answer === "silence") return;
  if (answer === "cut") {
    outgoing.destroy();
    return;
  }
  const { status = 200, body = {}, retryAfter } = answer;
  const content = Buffer.from(typeof body === "string" ? body : JSON.stringify(body));
  // The threshold of kube-apiserver, in k8s.io/apiserver/pkg/endpoints/handlers/responsewriters.
  const isCompressed = content.length > 128 * 1024 && outgoing.req.headers["accept-encoding"] === "gzip";
  outgoing.writeHead(status, {
    ...(isCompressed && { "content-encoding": "gzip" }),
    ...(retryAfter !== undefined && { "retry-after": retryAfter }),
    "content-type": typeof body === "string" ? "text/plain" : "application/json",
    ...answer.headers,
  });
  outgoing.end(isCompressed ? gzipSync(content) : content);
}

/** A certificate for an address, and its key. */
export async function selfSigned(address: string): Promise<{ certificate: string; privateKey: string }> {
  const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: "CN=test",
    keys,
    signingAlgorithm: algorithm,
    notBefore: new Date(Date.now() - 60_000),
    notAfter: new Date(Date.now() + 86_400_000),
    extensions: [
      new x509.SubjectAlternativeNameExtension([
        { type: "ip", value: address },
        { type: "dns", value: "kubernetes" },
      ]),
    ],
  });
  const pkcs8 = Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey)).toString("base64");
  return {
    certificate: certificate.toString("pem"),
    privateKey: `-----BEGIN PRIVATE KEY-----\n${pkcs8}\n-----END PRIVATE KEY-----\n`,
  };
}

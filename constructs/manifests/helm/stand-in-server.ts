import { randomUUID } from "node:crypto";
import { MessageChannel, receiveMessageOnPort, Worker } from "node:worker_threads";
import { KeelsonError } from "../../../internal/errors.ts";
import type { ApiAnswer } from "./engine.ts";

/** What the server answers, by path. It answers all other paths with "not found". */
export interface Served {
  readonly answers: ReadonlyMap<string, ApiAnswer>;
  /** For requests that accept aggregated discovery. */
  readonly discovery: ReadonlyMap<string, object>;
}

/**
 * Runs `work` while an HTTP server listens on the loopback interface, and adds the path of each request to `requested`.
 * The server has its own thread, because constructs run helm synchronously.
 *
 * @throws KeelsonError KEELSON_NOT_SUPPORTED if nothing may listen there
 */
export function withServer<Result>(
  served: Served,
  requested: string[],
  work: (url: string) => Result,
): Result {
  const { port1: log, port2 } = new MessageChannel();
  const port = new Int32Array(new SharedArrayBuffer(4));
  // The answers may hold Secrets, which other users of this computer must not get. Helm sends no token without TLS.
  const prefix = `/${randomUUID()}`;
  const workerData = { ...served, prefix, port, log: port2 };
  const worker = new Worker(program, { eval: true, execArgv: [], workerData, transferList: [port2] });
  // Without a port, the error below is thrown. After that, helm reports a server that has failed.
  worker.on("error", () => undefined).unref();
  try {
    Atomics.wait(port, 0, 0, startTimeoutMs);
    if (Atomics.load(port, 0) > 0) return work(`http://127.0.0.1:${Atomics.load(port, 0)}${prefix}`);
    throw new KeelsonError(
      "KEELSON_NOT_SUPPORTED",
      "Cannot answer a chart's lookup calls: no server could listen on 127.0.0.1",
      { fix: "Allow the program to listen on the loopback interface" },
    );
  } finally {
    for (let next; (next = receiveMessageOnPort(log)) !== undefined;) requested.push(String(next.message));
    log.close();
    void worker.terminate();
  }
}

const startTimeoutMs = 30_000;

const program = `
const { answers, discovery, prefix, port, log } = process.getBuiltinModule("node:worker_threads").workerData;
const notFound = { apiVersion: "v1", kind: "Status", status: "Failure", reason: "NotFound", code: 404 };
const aggregated = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
const started = (number) => { Atomics.store(port, 0, number); Atomics.notify(port, 0); };
const server = process.getBuiltinModule("node:http").createServer(({ url, headers }, response) => {
  const send = (status, type, body) => response.writeHead(status, { "content-type": type }).end(JSON.stringify(body));
  if (!url.startsWith(prefix + "/")) return send(404, "application/json", notFound);
  const [path] = url.slice(prefix.length).split("?");
  if (discovery.has(path) && headers.accept?.includes(aggregated)) return send(200, aggregated, discovery.get(path));
  log.postMessage(path);
  send(answers.get(path)?.status ?? 404, "application/json", answers.get(path)?.body ?? notFound);
});
server.on("error", () => started(-1)).listen(0, "127.0.0.1", () => started(server.address().port));
`;

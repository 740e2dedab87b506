import { MessageChannel, receiveMessageOnPort, Worker } from "node:worker_threads";

/**
 * Runs `work` while an HTTP server on the loopback interface answers some paths with JSON, and all others with "not
 * found". Returns those other paths. The server has its own thread, because constructs run helm synchronously.
 */
export function recordRequests(
  answers: ReadonlyMap<string, object>,
  work: (url: string) => void,
): readonly string[] {
  const { port1: log, port2 } = new MessageChannel();
  const port = new Int32Array(new SharedArrayBuffer(4));
  const workerData = { answers, port, log: port2 };
  const worker = new Worker(program, { eval: true, execArgv: [], workerData, transferList: [port2] });
  // Where nothing may listen, no requests are recorded.
  worker.on("error", () => undefined).unref();
  try {
    Atomics.wait(port, 0, 0, startTimeoutMs);
    if (Atomics.load(port, 0) > 0) work(`http://127.0.0.1:${Atomics.load(port, 0)}`);
    const paths: string[] = [];
    for (let next; (next = receiveMessageOnPort(log)) !== undefined;) paths.push(String(next.message));
    return paths;
  } finally {
    log.close();
    void worker.terminate();
  }
}

const startTimeoutMs = 30_000;

const program = `
const { answers, port, log } = process.getBuiltinModule("node:worker_threads").workerData;
const notFound = { apiVersion: "v1", kind: "Status", status: "Failure", reason: "NotFound", code: 404 };
const started = (number) => { Atomics.store(port, 0, number); Atomics.notify(port, 0); };
const server = process.getBuiltinModule("node:http").createServer((request, response) => {
  const [path] = request.url.split("?");
  if (!answers.has(path)) log.postMessage(path);
  response.writeHead(answers.has(path) ? 200 : 404, { "content-type": "application/json" });
  response.end(JSON.stringify(answers.get(path) ?? notFound));
});
server.on("error", () => started(-1)).listen(0, "127.0.0.1", () => started(server.address().port));
`;

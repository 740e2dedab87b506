import { once } from "node:events";
import { connect } from "node:net";
import { Worker } from "node:worker_threads";

const neverAccepts = `
const server = require("node:net").createServer().listen({ host: "127.0.0.1", port: 0, backlog: 1 }, () => {
  require("node:worker_threads").parentPort.postMessage(server.address().port);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
});`;

/** A loopback port that drops packets like a host that is off, because its queue of connections is full. */
export async function droppingPort(): Promise<{ port: number; stop: () => Promise<void> }> {
  const worker = new Worker(neverAccepts, { eval: true, execArgv: [] });
  const [port] = (await once(worker, "message")) as [number];
  const queued = Array.from({ length: 3 }, () => connect(port, "127.0.0.1").on("error", () => undefined));
  await Promise.any(queued.map((socket) => once(socket, "connect")));
  const stop = async (): Promise<void> => {
    for (const socket of queued) socket.destroy();
    await worker.terminate();
  };
  return { port, stop };
}

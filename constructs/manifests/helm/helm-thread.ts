/** Runs helm in a thread of its own, so that a constructor can wait for it while all other callers leave the event loop free. */
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { MessageChannel, receiveMessageOnPort, Worker } from "node:worker_threads";
import type { ApiAnswer } from "./engine.ts";

/** One process of helm. */
export interface Job {
  readonly program: string;
  readonly args: readonly string[];
  readonly input: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** A temporary folder, which is deleted when helm has ended. @default - none */
  readonly folder?: string;
  /**
   * Texts that helm reads from `secretPath(index)`. Their files in `folder` lose their names before they are written, so
   * nothing stays on disk however the program ends. Helm could not open a pipe of Node, which is a socket.
   *
   * @default []
   */
  readonly secrets?: readonly string[];
  /** What a server on the loopback interface tells helm. @default - there is no server */
  readonly served?: Served;
}

/** What the server answers, by path. It answers all other paths with "not found". */
export interface Served {
  /** The path to which a kubeconfig for the server is written. */
  readonly kubeconfig: string;
  readonly answers: ReadonlyMap<string, ApiAnswer>;
  /** For requests that accept aggregated discovery. */
  readonly discovery: ReadonlyMap<string, object>;
}

/** How a job has ended. Without `stdout`, it has failed. */
export interface Outcome {
  readonly stdout?: string;
  readonly stderr?: string;
  /** Why helm could not run. */
  readonly problem?: string;
  readonly isTimedOut?: boolean;
  /** The paths that helm has requested from the server, in order. @default [] */
  readonly paths?: readonly string[];
}

/** The path at which helm finds one of its job's `secrets`. */
export function secretPath(index: number): string {
  return `/dev/fd/${3 + index}`;
}

/** Starts a job. The returned function waits for its outcome, or interrupts the `work` of `withoutBlocking` or `untilPaused`. */
export function startJob(job: Job): () => Outcome {
  const { port1: port, port2: reply } = new MessageChannel();
  const isDone = new Int32Array(new SharedArrayBuffer(4));
  // The answers may hold Secrets, which other users of this computer must not get. Helm sends no token without TLS.
  (thread ??= startThread()).postMessage({ ...job, prefix: `/${randomUUID()}`, reply, isDone }, [reply]);
  if (job.folder !== undefined) folders.push(job.folder);
  let outcome: Outcome | undefined;
  const wait = (): Outcome => {
    if (outcome !== undefined) return outcome;
    if (waiting === "pause" && Atomics.load(isDone, 0) === 0) throw new Pause(wait);
    if (waiting === "interrupt")
      throw new Interruption(once(port, "message").then(([sent]) => (outcome = sent as Outcome)));
    Atomics.wait(isDone, 0, 0, 2 * timeoutMs);
    return (outcome = (receiveMessageOnPort(port)?.message as Outcome | undefined) ?? { isTimedOut: true });
  };
  return wait;
}

/** Runs `work` until it needs a job that has not ended, and then returns a function that waits for that job. */
export function untilPaused(work: () => void): (() => unknown) | undefined {
  waiting = "pause";
  try {
    work();
    return undefined;
  } catch (error) {
    if (error instanceof Pause) return error.wait;
    throw error;
  } finally {
    waiting = "block";
  }
}

/** Runs `work` again after each interruption. It must have no effects, and must remember the jobs that it starts. */
export async function withoutBlocking<Result>(work: () => Result): Promise<Result> {
  for (;;) {
    let awaited: Promise<unknown>;
    waiting = "interrupt";
    try {
      return work();
    } catch (error) {
      if (!(error instanceof Interruption)) throw error;
      awaited = error.until;
    } finally {
      waiting = "block";
    }
    await awaited;
  }
}

/** Ends the `work` of `withoutBlocking`, which needs something that is not there yet. */
export class Interruption extends Error {
  readonly until: Promise<unknown>;

  constructor(until: Promise<unknown>) {
    super("A chart waits for helm or for its cluster");
    this.until = until;
  }
}

export const timeoutMs = 300_000;

class Pause extends Error {
  readonly wait: () => unknown;

  constructor(wait: () => unknown) {
    super("A chart waits for helm");
    this.wait = wait;
  }
}

let waiting: "block" | "interrupt" | "pause" = "block";
let thread: Worker | undefined;
const folders: string[] = [];

function startThread(): Worker {
  const worker = new Worker(program, { eval: true, execArgv: [] });
  worker.unref();
  // A program that fails does not wait for its jobs.
  process.once("exit", () => {
    for (const folder of folders) rmSync(folder, { recursive: true, force: true });
  });
  return worker;
}

const program = `
const [fs, http, os, processes, threads] = ["fs", "http", "os", "child_process", "worker_threads"].map(process.getBuiltinModule);
const notFound = { apiVersion: "v1", kind: "Status", status: "Failure", reason: "NotFound", code: 404 };
const aggregated = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
const lanes = Array.from({ length: os.availableParallelism() }, () => ({ waiting: 0, last: Promise.resolve() }));

threads.parentPort.on("message", (job) => {
  const lane = lanes.reduce((least, each) => (each.waiting < least.waiting ? each : least));
  lane.waiting += 1;
  lane.last = lane.last.then(async () => {
    const outcome = await (job.served ? runServed(job) : run(job)).catch(({ message }) => ({ problem: message }));
    if (job.folder) fs.rmSync(job.folder, { recursive: true, force: true });
    lane.waiting -= 1;
    job.reply.postMessage(outcome);
    Atomics.store(job.isDone, 0, 1);
    Atomics.notify(job.isDone, 0);
  });
});

async function run({ program, args, env, input, folder, secrets = [] }) {
  const files = secrets.map((text) => namelessFile(folder + "/secret", text));
  const helm = processes.spawn(program, args, { env, stdio: ["pipe", "pipe", "pipe", ...files] });
  for (const file of files) fs.closeSync(file);
  return new Promise((resolve, reject) => {
    helm.on("error", reject);
    const stop = () => {
      for (const stream of [helm.stdout, helm.stderr]) stream.destroy();
      helm.kill();
    };
    const timer = setTimeout(stop, ${timeoutMs});
    let bytes = 0;
    const [stdout, stderr] = [helm.stdout, helm.stderr].map((stream) => {
      const chunks = [];
      stream.on("data", (chunk) => {
        if ((bytes += chunk.length) <= 256 * 2 ** 20) return chunks.push(chunk);
        reject(new Error("helm's output is larger than 256 MiB"));
        stop();
      });
      return () => Buffer.concat(chunks).toString();
    });
    helm.on("close", (code) => {
      clearTimeout(timer);
      resolve(code === 0 && !helm.killed ? { stdout: stdout() } : { stderr: stderr(), isTimedOut: helm.killed });
    });
    // A helm that fails early does not read its input.
    helm.stdin.on("error", () => {}).end(input);
  });
}

function namelessFile(path, text) {
  const [writer, reader] = [fs.openSync(path, "wx", 0o600), fs.openSync(path, "r")];
  fs.unlinkSync(path);
  fs.writeFileSync(writer, text);
  fs.closeSync(writer);
  return reader;
}

async function runServed({ served: { kubeconfig, answers, discovery }, prefix, ...job }) {
  const paths = [];
  const server = http.createServer(({ url, headers }, response) => {
    const send = (status, type, body) => response.writeHead(status, { "content-type": type }).end(JSON.stringify(body));
    if (!url.startsWith(prefix + "/")) return send(404, "application/json", notFound);
    const [path] = url.slice(prefix.length).split("?");
    if (discovery.has(path) && headers.accept?.includes(aggregated)) return send(200, aggregated, discovery.get(path));
    paths.push(path);
    send(answers.get(path)?.status ?? 404, "application/json", answers.get(path)?.body ?? notFound);
  });
  try {
    await new Promise((resolve, reject) => server.on("error", reject).listen(0, "127.0.0.1", resolve));
    const url = "http://127.0.0.1:" + server.address().port + prefix;
    const clusters = [{ name: "stand-in", cluster: { server: url } }];
    const contexts = [{ name: "stand-in", context: { cluster: "stand-in" } }];
    fs.writeFileSync(kubeconfig, JSON.stringify({ apiVersion: "v1", kind: "Config", clusters, contexts }), { mode: 0o600 });
    return { ...(await run({ ...job, env: { ...job.env, HELM_KUBEAPISERVER: url } })), paths };
  } finally {
    server.close();
  }
}
`;

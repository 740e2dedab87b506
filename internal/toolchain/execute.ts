import { type ChildProcessByStdio, spawn } from "node:child_process";
import { createWriteStream } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import type { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { StringDecoder } from "node:string_decoder";
import { KeelsonError, throwIfAborted } from "../errors.ts";

export interface ExecuteOptions {
  readonly cwd?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly signal?: AbortSignal | undefined;
  /** A file that the command's output is appended to. Write errors are ignored. */
  readonly log?: string;
  /** The command's stdin. @default - none */
  readonly input?: string;
  /** A file that gets the command's stdout, which is then in neither the result nor the log. @default - none */
  readonly outputFile?: string | undefined;
  /** Gives the command a pipe as file descriptor 3, for data that must stay out of logs and errors. @default false */
  readonly opensChannel?: boolean;
}

export interface ExecuteResult {
  readonly code: number;
  readonly stdout: string;
  /** The last lines of stdout and stderr together. */
  readonly tail: string;
  /** What it wrote to file descriptor 3. */
  readonly channel: string;
}

type Child = ChildProcessByStdio<Writable | null, Readable, Readable>;

const tailLines = 15;
const graceMs = 3000;

/**
 * Runs a local command in its own process group, waits for it to exit, and returns its exit code and output. Throws
 * KEELSON_TOOL_MISSING if the binary does not exist, and KEELSON_ABORTED if the signal stopped it.
 */
export async function execute(
  file: string,
  args: readonly string[],
  options: ExecuteOptions = {},
): Promise<ExecuteResult> {
  const { cwd, env = process.env, signal, log, input, outputFile, opensChannel } = options;
  if (log) await mkdir(dirname(log), { recursive: true });
  throwIfAborted(signal, `run "${file}"`);
  const child = spawn(file, args, {
    ...(cwd ? { cwd } : {}),
    env,
    detached: true,
    stdio: [
      input === undefined ? "ignore" : "pipe",
      "pipe",
      "pipe",
      opensChannel === true ? "pipe" : "ignore",
    ],
  }) as Child;
  // A command that exits without reading its input reports the failure with its exit code.
  child.stdin?.on("error", () => undefined).end(input);
  const sent: Buffer[] = [];
  child.stdio[3]?.on("data", (chunk: Buffer) => sent.push(chunk));
  const output = collect(child, options);
  const end = (): void => {
    stopProcessGroup(child);
  };
  signal?.addEventListener("abort", end, { once: true });
  try {
    const [code] = await Promise.all([
      exitCodeOf(child, file),
      outputFile && pipeline(child.stdout, createWriteStream(outputFile)),
    ]);
    throwIfAborted(signal, `run "${file}"`);
    return {
      code,
      stdout: output.stdout,
      channel: Buffer.concat(sent).toString(),
      tail: output.both.trimEnd().split("\n").slice(-tailLines).join("\n"),
    };
  } finally {
    signal?.removeEventListener("abort", end);
  }
}

/** Collects the command's output. A multi-byte character may be split across chunks. */
function collect(child: Child, { log: path, outputFile }: ExecuteOptions): { stdout: string; both: string } {
  const kept = { stdout: "", both: "" };
  const log = path ? createWriteStream(path, { flags: "a" }) : undefined;
  // A full disk must not fail the command. The last lines are also kept in memory.
  log?.on("error", () => undefined);
  child.once("close", () => log?.end());
  const streams = outputFile === undefined ? (["stdout", "stderr"] as const) : (["stderr"] as const);
  for (const stream of streams) {
    const decoder = new StringDecoder("utf8");
    child[stream].on("data", (chunk: Buffer) => {
      log?.write(chunk);
      const text = decoder.write(chunk);
      if (stream === "stdout") kept.stdout += text;
      kept.both = (kept.both + text).slice(-20_000);
    });
  }
  return kept;
}

function exitCodeOf(child: Child, file: string): Promise<number> {
  return new Promise((resolve, reject) => {
    child.once("error", (cause: NodeJS.ErrnoException) => {
      const state = cause.code === "ENOENT" ? "it is not installed" : cause.message;
      reject(new KeelsonError("KEELSON_TOOL_MISSING", `Cannot run "${file}": ${state}`, { cause }));
    });
    child.once("close", (code) => {
      resolve(code ?? 1);
    });
  });
}

/**
 * Sends SIGTERM and later SIGKILL to the whole process group, because the compilers of a killed build would keep
 * running.
 */
function stopProcessGroup(child: Child): void {
  signalGroup(child, "SIGTERM");
  const force = setTimeout(() => {
    signalGroup(child, "SIGKILL");
    // A process that left the group could keep the pipes open forever.
    child.stdout.destroy();
    child.stderr.destroy();
  }, graceMs);
  child.once("close", () => {
    clearTimeout(force);
  });
}

function signalGroup({ pid }: Child, signal: NodeJS.Signals): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, signal);
  } catch {
    // The process group has already exited.
  }
}

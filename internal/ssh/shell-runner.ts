import { type Duplex, Readable } from "node:stream";
import { CommandError, KeelsonError, throwIfAborted } from "../errors.ts";
import { batchOf, invocationOf } from "./batch.ts";
import { rootMethod, rootProbe } from "./become-root.ts";
import type { RootMethod } from "./become-root.ts";
import { noSuchFile, readFileCommand, checksumMismatch, checksumMismatchError } from "./file-commands.ts";
import { HostCommand, killLate } from "./host-command.ts";
import { Limiter } from "../waiting/limiter.ts";
import type { Masker } from "./mask.ts";
import { Output, outputLimit } from "./output.ts";
import type {
  Action,
  Runner,
  RunOptions,
  RunResult,
  Session,
  UploadOptions,
  WriteOptions,
} from "./runner.ts";
import { openSession } from "./session.ts";
import { unlessAborted } from "../waiting/unless-aborted.ts";
import type { Transport } from "./transport.ts";
import type { Uplink } from "./uplink.ts";
import { uploadFile } from "./upload.ts";

export interface ShellRunnerOptions {
  readonly host: string;
  readonly transport: Transport;
  readonly masker: Masker;
  readonly uplink: Uplink;
  /** Whether the login is root already, so that nothing needs to be probed. */
  readonly isRoot: boolean;
  readonly sudoPassword?: string | undefined;
}

interface ExecuteOptions extends Omit<RunOptions, "stdin"> {
  readonly stdin?: string | Uint8Array | Readable;
  readonly onAnswer?: (line: string) => void;
}

interface Outcome extends Omit<RunResult, "stdout"> {
  readonly stdout: Buffer;
}

/** A runner over any transport that can start a shell: files, root and abort are built from shell commands. */
export class ShellRunner implements Runner {
  readonly host: string;
  readonly #options: ShellRunnerOptions;
  readonly #uploads = new Map<string, Limiter>();
  #method: Promise<RootMethod> | undefined;

  constructor(options: ShellRunnerOptions) {
    this.host = options.host;
    this.#options = options;
  }

  async run(command: string, options: RunOptions = {}): Promise<RunResult> {
    const { exitCode, stdout, stderr } = await this.#execute(command, options);
    return { exitCode, stdout: stdout.toString(), stderr };
  }

  async runAll(actions: readonly Action[], options: { signal?: AbortSignal } = {}): Promise<void> {
    const batch = batchOf(actions);
    if (batch === undefined) return;
    const outcome = await this.#collect(batch.command, { ...options, stdin: batch.stdin });
    if (outcome.exitCode === 0) return;
    const { action, stderr } = batch.lastBegun(outcome.stderr);
    if ("path" in action && outcome.exitCode === checksumMismatch)
      throw checksumMismatchError(this.host, action.path);
    throw this.#failure(invocationOf(action).command, { ...outcome, stderr });
  }

  async read(path: string, options: { signal?: AbortSignal } = {}): Promise<Buffer | undefined> {
    const { exitCode, stdout } = await this.#execute(readFileCommand(path), {
      ...options,
      okCodes: [0, noSuchFile],
    });
    return exitCode === noSuchFile ? undefined : stdout;
  }

  write(path: string, content: string | Uint8Array, options: WriteOptions = {}): Promise<void> {
    const { mode = 0o644, ...others } = options;
    return this.runAll([{ path, content, mode }], others);
  }

  async upload(localPath: string, path: string, options: UploadOptions): Promise<void> {
    // Two uploads to one path would take the partial file from each other.
    const samePath = this.#uploads.get(path) ?? new Limiter(1);
    this.#uploads.set(path, samePath);
    const target = { host: this.host, uplink: this.#options.uplink, execute: this.#execute.bind(this) };
    await uploadFile({ ...target, samePath }, { localPath, path }, options);
  }

  async open(command: string, options: { signal?: AbortSignal; stdin?: string } = {}): Promise<Session> {
    throwIfAborted(options.signal, this.#doing(command));
    const { transport } = this.#options;
    const method = await this.#root();
    return openSession({
      host: this.host,
      transport,
      method,
      shown: this.#shown(command),
      command,
      ...options,
    });
  }

  dial(address: string, port: number): Promise<Duplex> {
    return this.#options.transport.dial(address, port);
  }

  close(): Promise<void> {
    return this.#options.transport.close();
  }

  async #execute(command: string, { okCodes = [0], ...options }: ExecuteOptions): Promise<Outcome> {
    const outcome = await this.#collect(command, options);
    if (okCodes.includes(outcome.exitCode)) return outcome;
    throw this.#failure(command, outcome);
  }

  async #collect(command: string, options: Omit<ExecuteOptions, "okCodes">): Promise<Outcome> {
    const { signal, stdin, onLine, onLogin } = options;
    throwIfAborted(signal, this.#doing(command));
    const method: RootMethod = options.sudo === false ? { how: "already" } : await this.#root();
    const tell =
      onLine &&
      ((line: string): void => {
        onLine(this.#options.masker.mask(line));
      });
    const [stdout, stderr] = [new Output(options.onAnswer ?? tell), new Output(tell)];
    const exitCode = await this.#follow(command, { method, signal, onLogin, stdin, stdout, stderr });
    stdout.end();
    stderr.end();
    return { exitCode, stdout: stdout.bytes, stderr: stderr.bytes.toString() };
  }

  #failure(command: string, { exitCode, stdout, stderr }: Outcome): CommandError {
    const { masker } = this.#options;
    return new CommandError({
      host: this.host,
      command: masker.mask(command),
      exitCode,
      stdout: masker.mask(stdout.toString()),
      stderr: masker.mask(stderr),
    });
  }

  async #follow(
    command: string,
    how: {
      method: RootMethod;
      signal: AbortSignal | undefined;
      onLogin: (() => void) | undefined;
      stdin: string | Uint8Array | Readable | undefined;
      stdout: Output;
      stderr: Output;
    },
  ): Promise<number> {
    const overflow = new AbortController();
    const stop = how.signal === undefined ? overflow.signal : AbortSignal.any([how.signal, overflow.signal]);
    const keep =
      (output: Output) =>
      (chunk: Buffer): void => {
        if (!output.push(chunk)) overflow.abort();
      };
    const { transport } = this.#options;
    const starting = HostCommand.start(command, {
      host: this.host,
      transport,
      method: how.method,
      signal: stop,
      onLogin: how.onLogin,
      onStdout: keep(how.stdout),
      onStderr: keep(how.stderr),
    });
    const running = await unlessAborted(stop, starting, () => {
      killLate(starting);
    });
    if (running !== undefined) {
      const finished = await unlessAborted(stop, feedAndWait(running, how.stdin), () => running.kill());
      if (finished !== undefined) return finished;
    }
    throwIfAborted(how.signal, this.#doing(command));
    const limit = `${outputLimit / 1024 / 1024} MiB`;
    throw new KeelsonError(
      "KEELSON_COMMAND_FAILED",
      `Cannot ${this.#doing(command)}: its output exceeds ${limit}`,
      { fix: "Make the command print less, for example by redirecting its output to a file on the host" },
    );
  }

  async #root(): Promise<RootMethod> {
    if (this.#options.isRoot) return { how: "already" };
    this.#method ??= this.#probeRoot();
    try {
      return await this.#method;
    } catch (error) {
      // Do not cache the failure: the host may be reachable again later.
      this.#method = undefined;
      throw error;
    }
  }

  async #probeRoot(): Promise<RootMethod> {
    const probe = await this.run(rootProbe.script(), { sudo: false });
    return rootMethod(this.host, probe, this.#options.sudoPassword);
  }

  #doing(command: string): string {
    return `run "${this.#shown(command)}" on ${this.host}`;
  }

  #shown(command: string): string {
    // A program from a shell file has that file's name in its first line, which says more than its code.
    const name = /^(?:\{ )?# (\S+\.sh\b.*)\n/u.exec(command)?.[1];
    const masked = this.#options.masker.mask(name ?? command);
    return masked.length > 80 ? `${masked.slice(0, 77)}...` : masked;
  }
}

async function feedAndWait(
  running: HostCommand,
  stdin: string | Uint8Array | Readable = "",
): Promise<number> {
  await running.readyForInput();
  if (stdin instanceof Readable) stdin.pipe(running.process.stdin);
  else running.process.stdin.end(stdin);
  return running.exitCode();
}

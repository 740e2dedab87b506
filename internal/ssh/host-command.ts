import { constants } from "node:os";
import type { Readable } from "node:stream";
import { KeelsonError } from "../errors.ts";
import { shellFile } from "../shell/shell-file.ts";
import { pause } from "../waiting/pause.ts";
import { sudoFailed } from "./become-root.ts";
import type { RootMethod } from "./become-root.ts";
import { MarkerSplitter, CommandStart, wrap } from "./command-start.ts";
import type { WrappedCommand } from "./command-start.ts";
import { noShell } from "./no-shell.ts";
import type { HostProcess, ProcessEnd, Transport } from "./transport.ts";

const killGroup = shellFile(import.meta.url, "./kill-group.sh");

const startMs = 30_000;
const killMs = 10_000;
const quietMs = 500;
const lingerPauses = 4;
const startPauses = 20;
const refusedFix =
  "The stored password is wrong. Run `pulumi config set --secret sudoPassword`, or correct the host's ssh.sudoPassword, and then run `pulumi up`";
const promptFix = 'If that is a password prompt, set "Defaults passprompt_override" in sudoers on the host';

export interface HostCommandOptions {
  readonly host: string;
  readonly transport: Transport;
  readonly method: RootMethod;
  readonly signal?: AbortSignal | undefined;
  readonly onLogin?: (() => void) | undefined;
  readonly onStdout: (chunk: Buffer) => void;
  readonly onStderr: (chunk: Buffer) => void;
}

/** One command on a host, optionally run as root, that can be killed with all its children. */
export class HostCommand {
  readonly process: HostProcess;
  readonly #options: HostCommandOptions;
  readonly #start: CommandStart;
  readonly #stdout: MarkerSplitter;
  readonly #drained: Promise<unknown>;
  #refusal: KeelsonError | undefined;
  #answered = false;
  #quietPauses = 0;

  private constructor(process: HostProcess, wrapped: WrappedCommand, options: HostCommandOptions) {
    this.process = process;
    this.#options = options;
    this.#start = new CommandStart(wrapped, process.stderr);
    this.#stdout = new MarkerSplitter(wrapped.marker);
    this.#drained = Promise.all([drained(process.stdout), drained(process.stderr)]);
    process.stdin.on("error", () => undefined);
    process.stdout.on("data", (chunk: Buffer) => {
      this.#quietPauses = 0;
      const output = this.#stdout.push(chunk);
      if (output.length > 0) options.onStdout(output);
    });
    process.stderr.on("data", (chunk: Buffer) => {
      this.#quietPauses = 0;
      const { output, prompts } = this.#start.push(chunk);
      if (prompts > 0) this.#answer();
      if (output.length > 0) options.onStderr(output);
    });
    void this.#lingerThenAbandon();
  }

  /** Starts a command; it may still be waiting for sudo when this resolves. */
  static async start(command: string, options: HostCommandOptions): Promise<HostCommand> {
    const wrapped = wrap(command, options.method);
    const { transport, signal, onLogin } = options;
    const process = await transport.start(wrapped.line, { signal, onLogin });
    return new HostCommand(process, wrapped, options);
  }

  /**
   * Resolves when input may be written: at once, unless sudo may ask for a password first.
   *
   * @throws KeelsonError KEELSON_HOST_SUDO_FAILED if the command does not begin
   */
  async readyForInput(): Promise<void> {
    if (this.#options.method.how !== "sudoWithPassword") return;
    const timeout = new AbortController();
    const late = pause(startMs, timeout.signal).then(() => "late" as const);
    const first = await Promise.race([this.#start.began, late]);
    timeout.abort();
    if (first !== "late") return;
    this.process.abandon();
    const said = lastLine(this.#start.preface);
    const waited = `sudo did not run the command within ${startMs / 1000} s`;
    if (said === "") throw sudoFailed(this.#options.host, waited);
    // PAM may use its own prompt, which cannot be told from a command that reads its input.
    throw sudoFailed(this.#options.host, `${waited}; its last output was "${said}"`, promptFix);
  }

  /**
   * Waits for the end of the command and of its output, and returns its exit code: 128 + n for a signal.
   *
   * @throws KeelsonError KEELSON_HOST_SUDO_FAILED or KEELSON_COMMAND_FAILED if the command never began,
   * KEELSON_HOST_UNREACHABLE if the connection was lost
   */
  async exitCode(): Promise<number> {
    const end = await this.process.ended;
    await this.#drained;
    if (this.#refusal !== undefined) throw this.#refusal;
    if (end.how === "lost") {
      const { host } = this.#options;
      throw new KeelsonError(
        "KEELSON_HOST_UNREACHABLE",
        `Cannot finish a command on ${host}: the connection was lost (${end.cause})`,
      );
    }
    if (!this.#start.hasBegun) throw this.#neverBegan(end);
    return end.how === "exited" ? end.code : 128 + signalNumber(end.signal);
  }

  /** Kills the command and its children: SIGTERM, then SIGKILL after three seconds. Never rejects. */
  async kill(): Promise<void> {
    const ended = new AbortController();
    await Promise.race([this.#killGroup(), pause(killMs, ended.signal)]);
    ended.abort();
  }

  async #killGroup(): Promise<void> {
    const group = await this.#start.began;
    if (group === undefined) return;
    const { transport, method } = this.#options;
    try {
      const wrapped = wrap(killGroup.script({ PROCESS_GROUP: group }), method);
      const killer = new HostCommand(await transport.start(wrapped.line, { urgent: true }), wrapped, {
        ...this.#options,
        onStdout: () => undefined,
        onStderr: () => undefined,
      });
      await killer.process.ended;
    } catch {
      // The host is unreachable, so the channel can only be abandoned.
    }
  }

  /**
   * A background child may hold the output open forever, so after the process exits, idle output counts as complete.
   */
  async #lingerThenAbandon(): Promise<void> {
    await this.process.exited;
    this.#quietPauses = 0;
    // Pauses are counted rather than time, since output that waits in this process is read between two of them.
    const timer = setInterval(() => {
      this.#quietPauses += 1;
      if (this.#quietPauses > (this.#start.hasBegun ? lingerPauses : startPauses)) this.process.abandon();
    }, quietMs);
    await this.process.ended;
    clearInterval(timer);
  }

  /** The password goes to a prompt and nowhere else, so a command can never read it as its input. */
  #answer(): void {
    if (this.#options.method.how !== "sudoWithPassword" || this.#start.hasBegun) return;
    if (!this.#answered) {
      this.#answered = true;
      this.process.stdin.write(`${this.#options.method.password}\n`);
      return;
    }
    this.#refusal = sudoFailed(this.#options.host, "sudo refused the password", refusedFix);
    this.process.stdin.end();
  }

  #neverBegan(end: ProcessEnd): KeelsonError {
    const { host, method } = this.#options;
    // Errors go to stderr, but cloud images print their login refusal on stdout.
    const said = lastLine(this.#start.preface) || lastLine(this.#stdout.preface);
    const code = end.how === "exited" ? `exit code ${end.code}` : "it was killed";
    if (method.how !== "already") return sudoFailed(host, said || code);
    return noShell(host, said, code);
  }
}

/** Kills a command that may still be starting, without waiting for it. */
export function killLate(starting: Promise<HostCommand>): void {
  void starting.then(
    (command) => command.kill(),
    () => undefined,
  );
}

function lastLine(text: string): string {
  return text.trim().split("\n").at(-1)?.trim() ?? "";
}

/** The end of a process may be known before its last output was read. */
function drained(stream: Readable): Promise<void> {
  return new Promise((resolve) => {
    stream.once("end", resolve).once("close", resolve);
  });
}

function signalNumber(name: string): number {
  return Object.entries(constants.signals).find(([each]) => each === name)?.[1] ?? 127;
}

import { spawn } from "node:child_process";
import type { ChildProcess } from "node:child_process";

/** Changes to this process's variables. `undefined` removes one. */
export type Environment = Readonly<Record<string, string | undefined>>;

export interface ChildOptions {
  readonly env?: Environment;
  /**
   * Collects the output and does not show it.
   *
   * @default false
   */
  readonly quiet?: boolean;
  /**
   * A command that prepares the process, and then executes its further arguments.
   *
   * @default []
   */
  readonly launcher?: readonly string[];
}

export interface ChildResult {
  readonly exitCode: number;
  /** Both streams in order; empty unless `quiet`. */
  readonly output: string;
}

/** The processes of one run. Each leads a group of its own, so that one interrupt reaches each of them once. */
export class Children {
  readonly #alive = new Set<ChildProcess>();
  #interrupted = false;

  /** True once the run was interrupted: nothing new is started then. */
  get interrupted(): boolean {
    return this.#interrupted;
  }

  /** Forwards the first interrupt to every process group, and kills the groups on the second. */
  interrupt(): void {
    const signal = this.#interrupted ? "SIGKILL" : "SIGINT";
    this.#interrupted = true;
    for (const child of this.#alive) signalGroup(child, signal);
  }

  /** Runs a Node script of this repository until it exits. One that a signal killed has exit code 1. */
  async node(args: readonly string[], options: ChildOptions = {}): Promise<ChildResult> {
    const quiet = options.quiet === true;
    const [program = "", ...words] = [...(options.launcher ?? []), process.execPath, ...args];
    const child = spawn(program, words, {
      detached: true,
      env: { ...process.env, ...options.env },
      stdio: ["ignore", quiet ? "pipe" : "inherit", quiet ? "pipe" : "inherit"],
    });
    this.#alive.add(child);
    const chunks: Buffer[] = [];
    child.stdout?.on("data", (chunk: Buffer) => chunks.push(chunk));
    child.stderr?.on("data", (chunk: Buffer) => chunks.push(chunk));
    const exitCode = await new Promise<number>((resolve, reject) => {
      child.once("error", reject);
      child.once("close", (code) => {
        resolve(code ?? 1);
      });
    });
    this.#alive.delete(child);
    return { exitCode, output: Buffer.concat(chunks).toString() };
  }
}

function signalGroup(child: ChildProcess, signal: NodeJS.Signals): void {
  if (child.pid === undefined) return;
  try {
    process.kill(-child.pid, signal);
  } catch (error) {
    // The group may have exited just before the signal.
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

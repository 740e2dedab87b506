import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { join } from "node:path";
import { killTree } from "./process-tree.ts";

const root = join(import.meta.dirname, "../../..");

export interface CommandResult {
  readonly exitCode: number;
  /** Standard output and standard error, interleaved. */
  readonly output: string;
  readonly stdout: string;
}

/** Asserts that a command succeeded, and returns its result. */
export function succeed<Result extends CommandResult>(result: Result): Result {
  assert.equal(result.exitCode, 0, result.output);
  return result;
}

/** An action on a running command, triggered once by its output. */
export interface Intervention {
  readonly isDue: (output: string) => boolean;
  readonly act: (child: ChildProcess) => void | Promise<void>;
}

export interface RunOptions {
  readonly env?: Readonly<Record<string, string>>;
  /** Gives the command a stdin pipe that the intervention can write to. @default false */
  readonly input?: boolean;
  readonly when?: Intervention;
  /** Gets the output while the command runs. */
  readonly onOutput?: (chunk: string) => void;
  /** After this time, the command and its descendants are killed, and the promise rejects. @default - no limit */
  readonly timeoutSeconds?: number;
}

/** Runs a command in the repository's root. The exit code is 1 if a signal killed it. */
export function runCommand(
  program: string,
  args: readonly string[],
  { env = {}, input = false, when, onOutput, timeoutSeconds }: RunOptions = {},
): Promise<CommandResult> {
  const child = spawn(program, args, {
    cwd: root,
    env: { ...process.env, ...env },
    stdio: [input ? "pipe" : "ignore", "pipe", "pipe"],
  });
  const texts = { output: "", stdout: "" };
  let intervention: Promise<void> | undefined;
  const hear = (stream: "stdout" | "stderr") => (chunk: string) => {
    onOutput?.(chunk);
    texts.output += chunk;
    if (stream === "stdout") texts.stdout += chunk;
    if (when !== undefined && when.isDue(texts.output)) intervention ??= Promise.resolve(when.act(child));
  };
  child.stdout?.setEncoding("utf8").on("data", hear("stdout"));
  child.stderr?.setEncoding("utf8").on("data", hear("stderr"));
  return new Promise((resolve, reject) => {
    const expire = (): void => {
      if (child.pid !== undefined) killTree(child.pid);
      reject(new Error(`The command did not end within ${String(timeoutSeconds)} s:\n${texts.output}`));
    };
    const timer = timeoutSeconds === undefined ? undefined : setTimeout(expire, timeoutSeconds * 1000);
    child.once("error", reject);
    child.once("close", (code) => {
      clearTimeout(timer);
      const result = { exitCode: code ?? 1, ...texts };
      Promise.resolve(intervention).then(() => {
        resolve(result);
      }, reject);
    });
  });
}

/** Runs a command on a wide pseudo-terminal, and types Ctrl-C once when the output matches the pattern. */
export function interruptOnTerminal(command: string, pattern: RegExp): Promise<CommandResult> {
  // util-linux's `script` provides the terminal, and forwards its stdin as keystrokes.
  return runCommand("script", ["-qfec", `stty cols 200 rows 50; exec ${command}`, "/dev/null"], {
    input: true,
    when: { isDue: (output) => pattern.test(output), act: (child) => void child.stdin?.write("\u0003") },
  });
}

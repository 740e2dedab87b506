import type { ReadStream, WriteStream } from "node:tty";
import { KeelsonError, throwIfAborted } from "../../internal/errors.ts";
import type { StartOptions, TerminalProcess } from "../../internal/ssh/transport.ts";
import { unlessAborted } from "../../internal/waiting/unless-aborted.ts";
import { closedOutput } from "../stdio.ts";

/** A shell's exit code for a process that SIGPIPE has ended. */
const brokenPipe = 141;

/** The size and type of the user's terminal, or undefined if stdin or stdout is not a terminal. */
export function terminalOf(
  input: Pick<ReadStream, "isTTY">,
  output: Pick<WriteStream, "isTTY" | "rows" | "columns">,
): StartOptions["terminal"] {
  if (!input.isTTY || !output.isTTY) return undefined;
  return { rows: output.rows, cols: output.columns, term: process.env["TERM"] ?? "xterm" };
}

/**
 * Connects a remote process to this process's standard streams, and returns its exit code. After an interruption, or if
 * the output loses its reader, it leaves the process, which then gets SIGPIPE at its next write.
 */
export async function attach(remote: TerminalProcess, interrupted: AbortSignal): Promise<number> {
  const signal = AbortSignal.any([interrupted, closedOutput()]);
  const { stdin, stdout, stderr } = process;
  const resize = (): void => {
    remote.resize({ rows: stdout.rows, cols: stdout.columns });
  };
  // Raw mode forwards every key to the host, including Ctrl-C.
  if (stdin.isTTY) stdin.setRawMode(true);
  stdout.on("resize", resize);
  stdin.pipe(remote.stdin);
  remote.stdout.pipe(stdout, { end: false });
  remote.stderr.pipe(stderr, { end: false });
  try {
    const end = await unlessAborted(signal, remote.ended, () => {
      remote.abandon();
    });
    if (end === undefined) {
      throwIfAborted(interrupted, "continue the SSH session");
      return brokenPipe;
    }
    if (end.how === "exited") return end.code;
    if (end.how === "signalled") return 1;
    throw new KeelsonError("KEELSON_HOST_UNREACHABLE", `Cannot continue the SSH session: ${end.cause}`);
  } finally {
    stdout.off("resize", resize);
    stdin.unpipe(remote.stdin);
    if (stdin.isTTY) stdin.setRawMode(false);
    stdin.pause();
  }
}

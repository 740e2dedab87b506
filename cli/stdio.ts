// Lines may quote pod logs, events and Node conditions, which must not control the terminal.
import { printable } from "../internal/printable.ts";

/** Writes a line of a command's result to stdout. */
export function print(line: string): void {
  process.stdout.write(`${printable(line)}\n`);
}

/** Writes a line of progress or a warning to stderr, so that scripts can read stdout. */
export function printToStderr(line: string): void {
  process.stderr.write(`${printable(line)}\n`);
}

/** Returns a signal that aborts when the output has lost its reader, as in `keelson logs shop --follow | head`. */
export function closedOutput(): AbortSignal {
  const controller = new AbortController();
  for (const stream of [process.stdout, process.stderr]) {
    stream.once("error", () => {
      controller.abort();
    });
  }
  return controller.signal;
}

/** Whether a command can ask the user a question. */
export function hasTerminal(): boolean {
  return process.stdin.isTTY && process.stdout.isTTY;
}

import { KeelsonError } from "../../internal/errors.ts";

/** The error for a fault on one line of a file. `problem` must not quote the text, which may hold a Secret. */
export function unreadable(source: string, line: number, problem: string, fix: string): KeelsonError {
  return new KeelsonError("KEELSON_INVALID_INPUT", `Cannot read ${source}, line ${line}: ${problem}`, {
    fix,
  });
}

/** Reports a fault at an offset of the text that is being parsed. */
export type Fail = (offset: number, problem: string, fix: string) => never;

/** Returns a function from an offset in the text to its line number, counted from 1. */
export function lineFinder(text: string): (offset: number) => number {
  let [position, line] = [0, 1];
  return (offset) => {
    // Callers mostly move forward, so the count continues where it stopped.
    if (offset < position) [position, line] = [0, 1];
    for (; position < Math.min(offset, text.length - 1); position += 1)
      if (text[position] === "\n") line += 1;
    return line;
  };
}

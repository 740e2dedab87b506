import { createHash, randomBytes } from "node:crypto";
import { shellFile } from "../shell/shell-file.ts";
import { writeFileCommand } from "./file-commands.ts";
import type { Action } from "./runner.ts";

const runAll = shellFile(import.meta.url, "./run-all.sh");

/** A command and its whole input. */
export interface Invocation {
  readonly command: string;
  readonly stdin: Buffer;
}

/** One command that carries out several actions. */
export interface Batch extends Invocation {
  /** Finds the action that began last, and its part of the command's stderr. */
  readonly lastBegun: (stderr: string) => { readonly action: Action; readonly stderr: string };
}

/** Combines actions into one command. Undefined if there are none. */
export function batchOf(actions: readonly Action[]): Batch | undefined {
  const [first] = actions;
  if (first === undefined) return undefined;
  if (actions.length === 1)
    return { ...invocationOf(first), lastBegun: (stderr) => ({ action: first, stderr }) };
  const parts = actions.map(invocationOf);
  const programs = parts.map(({ command }) => command);
  const separator = `keelson-next-${randomBytes(12).toString("hex")}`;
  return {
    command: runAll.script({ SEPARATOR: separator }, programs),
    stdin: Buffer.concat(parts.flatMap(({ stdin }) => [Buffer.from(`${stdin.length}\n`), stdin])),
    lastBegun: (stderr) => {
      const outputs = stderr.split(`${separator}\n`).slice(1);
      return { action: actions[outputs.length - 1] ?? first, stderr: outputs.at(-1) ?? stderr };
    },
  };
}

/** How an action runs on its own. */
export function invocationOf(action: Action): Invocation {
  if ("command" in action) return { command: action.command, stdin: Buffer.from(action.stdin ?? "") };
  const { path, content, mode = 0o644 } = action;
  const sha256 = createHash("sha256").update(content).digest("hex");
  const stdin = Buffer.concat([Buffer.from(`${sha256}\n`), Buffer.from(content)]);
  return { command: writeFileCommand(path, { mode }), stdin };
}

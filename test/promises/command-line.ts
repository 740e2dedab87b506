import type { Command } from "commander";
import { keelson } from "../../cli/program.ts";

/** What a script may pass to a command, and must. */
export interface Usage {
  /** How many arguments it needs. */
  readonly least: number;
  /** How many it takes; null for any number. */
  readonly most: number | null;
  /** Each spelling of each option, with ` <>` if it takes a value, and each of its choices: `-s <>`, `--ci github`. */
  readonly options: readonly string[];
  readonly mandatory: readonly string[];
}

/** The commands of `keelson`, by their full names. */
export function commandLine(): Readonly<Record<string, Usage>> {
  const program = keelson(new AbortController().signal, () => undefined);
  return Object.fromEntries(usagesOf(program, "keelson"));
}

function usagesOf(command: Command, name: string): (readonly [string, Usage])[] {
  const { registeredArguments: taken, options } = command;
  const usage = {
    least: taken.filter(({ required }) => required).length,
    most: taken.some(({ variadic }) => variadic) ? null : taken.length,
    options: options.flatMap(({ short, long, required, argChoices = [] }) => [
      ...[short, long].flatMap((flag) => (flag === undefined ? [] : `${flag}${required ? " <>" : ""}`)),
      ...argChoices.map((choice) => `${long ?? ""} ${choice}`),
    ]),
    mandatory: options.filter(({ mandatory }) => mandatory).map(({ flags }) => flags),
  };
  return [[name, usage], ...command.commands.flatMap((each) => usagesOf(each, `${name} ${each.name()}`))];
}

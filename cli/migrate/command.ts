import { confirm } from "@clack/prompts";
import { KeelsonError } from "../../internal/errors.ts";
import { openStack } from "../stack/open-stack.ts";
import { hasTerminal, print, printToStderr } from "../stdio.ts";
import { migrate } from "./migrate.ts";
import type { MigrateArguments } from "./options.ts";

/** `keelson migrate`. Returns the exit code. */
export async function runMigrate(args: MigrateArguments, signal: AbortSignal): Promise<number> {
  if (!args.yes && !args.preview && !hasTerminal()) {
    const message = "Cannot migrate the stack: there is no terminal to ask for confirmation";
    throw new KeelsonError("KEELSON_INVALID_INPUT", message, {
      fix: "Pass --preview to see the changes, or --yes to migrate without confirmation",
    });
  }
  const isDone = await migrate(await openStack(args, signal), args, {
    signal,
    print,
    progress: printToStderr,
    confirm: async (message) => (await confirm({ message, initialValue: false })) === true,
  });
  if (isDone) return 0;
  return signal.aborted ? 130 : 1;
}

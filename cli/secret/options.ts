import type { Command } from "commander";
import { jsonOption } from "../shared-options.ts";
import { type StackArguments, stackOptions } from "../stack/options.ts";

export interface SecretArguments extends StackArguments {
  readonly json: boolean;
}

/** Adds `keelson secret` and its subcommand. */
export function addSecret(parent: Command, run: (args: SecretArguments) => Promise<void>): void {
  const secret = parent.command("secret").description("List the secrets in a stack's state");
  stackOptions(secret.command("list"))
    .description(
      "List the secrets in a stack's state without their values, and how to change each after a leak",
    )
    .addOption(jsonOption())
    .action((values: SecretArguments) => run(values));
}

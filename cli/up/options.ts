import type { Command } from "commander";
import { stackArguments, type StackArguments, stackOptions, type StackValues } from "../stack/options.ts";

export interface UpArguments extends StackArguments {
  /** Whether it begins without a preview and a question. */
  readonly yes: boolean;
  readonly json: boolean;
  /** Further options, for Pulumi. */
  readonly more: readonly string[];
}

export function addUp(parent: Command, run: (args: UpArguments) => Promise<void>): void {
  stackOptions(parent.command("up"))
    .description("pulumi up, shown host by host: its phase, what it waits for, and for how long")
    .argument("[options...]", "after --, for pulumi")
    .option("-y, --yes", "begin without a preview and a question", false)
    .option("--json", "a JSON object a line", false)
    .action(
      (more: readonly string[], { yes, json, ...stack }: StackValues & Pick<UpArguments, "yes" | "json">) =>
        run({ ...stackArguments(stack), yes, json, more }),
    );
}

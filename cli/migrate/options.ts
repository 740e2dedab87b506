import type { Command } from "commander";
import { previewOption, yesOption } from "../shared-options.ts";
import { type StackArguments, stackOptions } from "../stack/options.ts";

export interface MigrateArguments extends StackArguments {
  /** Workloads, and clusters that stand for their platform add-ons. Empty for all. */
  readonly names: readonly string[];
  readonly yes: boolean;
  readonly preview: boolean;
}

export function addMigrate(parent: Command, run: (args: MigrateArguments) => Promise<void>): void {
  stackOptions(parent.command("migrate"))
    .description('Move Workloads and platform add-ons to the "set" engine without restarting their pods')
    .argument("[name...]", "A Workload, or a cluster for its platform add-ons (default: all)")
    .addOption(previewOption())
    .addOption(yesOption())
    .action((names: string[], values: Omit<MigrateArguments, "names">) => run({ ...values, names }));
}

import { type Command, InvalidArgumentError } from "commander";
import { stackArguments, type StackArguments, stackOptions, type StackValues } from "../stack/options.ts";

export interface AutoscaleArguments extends StackArguments {
  /** @default - all clusters of the stack */
  readonly cluster?: string;
  readonly dryRun: boolean;
  readonly json: boolean;
  /** In minutes. */
  readonly scaleDownAfter: number;
}

type Values = StackValues & Pick<AutoscaleArguments, "dryRun" | "json" | "scaleDownAfter">;

export function addAutoscale(parent: Command, run: (args: AutoscaleArguments) => Promise<void>): void {
  stackOptions(parent.command("autoscale"))
    .description("Add machines to pools for Pending pods, and remove machines that are not needed")
    .argument("[cluster]", "Cluster name (default: all clusters of the stack)")
    .option("--dry-run", "Show the decision without changing anything", false)
    .option(
      "--scale-down-after <minutes>",
      "How long a node must be unneeded before it is removed",
      minutes,
      10,
    )
    .option("--json", "Print one JSON object per line", false)
    .action((cluster: string | undefined, { dryRun, json, scaleDownAfter, ...stack }: Values) =>
      run({
        ...stackArguments(stack),
        dryRun,
        json,
        scaleDownAfter,
        ...(cluster !== undefined && { cluster }),
      }),
    );
}

function minutes(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("Expected a whole number of minutes.");
  return Number(text);
}

import type { Command } from "commander";
import { outputOption, timeoutOption } from "../shared-options.ts";
import { type StackArguments, stackOptions } from "../stack/options.ts";

export interface ReportArguments extends StackArguments {
  /** The path of the HTML file. */
  readonly output: string;
  /** In seconds. */
  readonly timeout: number;
  /** Whether the report includes the CIS controls. @default false */
  readonly cis?: true;
}

export function addReport(parent: Command, run: (args: ReportArguments) => Promise<void>): void {
  stackOptions(parent.command("report"))
    .description("Write an HTML report of the stack's clusters, nodes, apps and problems")
    .addOption(outputOption("file", "File for the report").default("report.html"))
    .addOption(timeoutOption(300))
    .option("--cis", "Include the controls of the CIS Kubernetes Benchmark")
    .action((values: ReportArguments) => run(values));
}

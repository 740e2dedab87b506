import type { Command } from "commander";
import { passThrough } from "../shared-options.ts";
import { type StackArguments, stackOptions } from "../stack/options.ts";

export interface KubectlArguments extends StackArguments {
  readonly cluster: string;
  /** The arguments of kubectl. */
  readonly command: readonly string[];
}

export function addKubectl(parent: Command, run: (args: KubectlArguments) => Promise<void>): void {
  const kubectl = stackOptions(parent.command("kubectl"))
    .description("Run kubectl on a cluster of the stack, through any reachable control plane host")
    .argument("<cluster>", "Cluster name");
  passThrough(kubectl, "Arguments of kubectl").action(
    (cluster: string, command: readonly string[], values: StackArguments) =>
      run({ ...values, cluster, command }),
  );
}

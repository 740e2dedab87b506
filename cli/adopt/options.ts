import type { Command } from "commander";
import { type HostLogin, loginOptions } from "../host-login.ts";
import { stackArguments, type StackArguments, stackOptions, type StackValues } from "../stack/options.ts";

export interface AdoptArguments extends StackArguments, HostLogin {
  /** Whether a program for the cluster is printed, and nothing else done. */
  readonly program: boolean;
  /** The file with the recovery key that the cluster keeps. @default - a cluster with backups gets a new one */
  readonly recoveryKey?: string;
  readonly yes: boolean;
  readonly preview: boolean;
}

type Values = StackValues & Omit<AdoptArguments, "address" | keyof StackArguments>;

export function addAdopt(parent: Command, run: (args: AdoptArguments) => Promise<void>): void {
  loginOptions(stackOptions(parent.command("adopt")))
    .description("take over a living cluster that kubeadm made, or whose stack has lost its state")
    .argument("<address>", "of a control-plane host")
    .option("--program", "print a program for the cluster, and do nothing", false)
    .option("--recovery-key <file>", "keep this recovery key for new snapshots")
    .option("--preview", "show what the stack would do, and do nothing", false)
    .option("-y, --yes", "do not ask", false)
    .action((address: string, { cwd, stack, ...others }: Values) =>
      run({ ...others, address, ...stackArguments({ cwd, ...(stack !== undefined && { stack }) }) }),
    );
}

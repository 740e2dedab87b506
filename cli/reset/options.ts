import type { Command } from "commander";
import { type HostLogin, loginOptions } from "../host-login.ts";

export interface ResetArguments extends HostLogin {
  /** @default - whichever owns the host */
  readonly cluster?: string;
  readonly yes: boolean;
  readonly preview: boolean;
}

export function addReset(parent: Command, run: (args: ResetArguments) => Promise<void>): void {
  loginOptions(parent.command("reset"))
    .description(
      "remove Kubernetes from a host that was unreachable when it left its cluster; needs no stack",
    )
    .argument("<address>", "SSH address of the host")
    .option("--cluster <name>", "refuse a host of another cluster")
    .option("--preview", "show which cluster owns the host, and change nothing", false)
    .option("-y, --yes", "do not ask for confirmation", false)
    .action((address: string, values: Omit<ResetArguments, "address">) => run({ ...values, address }));
}

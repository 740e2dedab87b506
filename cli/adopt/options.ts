import { type Command, Option } from "commander";
import { type HostLogin, loginOptions } from "../host-login.ts";
import { aliasOf } from "../option-alias.ts";
import { flag, previewOption, yesOption } from "../shared-options.ts";
import { type StackArguments, stackOptions } from "../stack/options.ts";

export interface AdoptArguments extends StackArguments, HostLogin {
  /** Whether to only print a Pulumi program for the cluster. */
  readonly printProgram: boolean;
  /** The file with the cluster's existing recovery key. @default - a cluster with backups gets a new key */
  readonly recoveryKey?: string;
  /** A kubeconfig of a host cluster, whose hosted clusters are adopted without it. `address` is then empty. */
  readonly hostKubeconfig?: string;
  readonly yes: boolean;
  readonly preview: boolean;
}

export function addAdopt(parent: Command, run: (args: AdoptArguments) => Promise<void>): void {
  const printProgram = flag("--print-program", "Only print a Pulumi program that declares the cluster");
  loginOptions(stackOptions(parent.command("adopt")))
    .description("Import a running kubeadm cluster, or a keelson cluster whose stack state is lost")
    .argument("[address]", "SSH address of a control-plane host")
    .addOption(printProgram)
    .addOption(aliasOf(printProgram, "--program"))
    .option("--recovery-key <file>", "Keep using this recovery key for new snapshots")
    .addOption(
      new Option(
        "--host-kubeconfig <file>",
        "Without an address, import only the hosted clusters on this cluster",
      ).conflicts(["printProgram", "recoveryKey", "user", "port", "key"]),
    )
    .addOption(previewOption())
    .addOption(yesOption())
    .action((address: string | undefined, values: Omit<AdoptArguments, "address">, command: Command) => {
      if (address === undefined && values.hostKubeconfig === undefined)
        command.error("missing required argument 'address'");
      if (address !== undefined && values.hostKubeconfig !== undefined)
        command.error("pass an address or --host-kubeconfig, not both");
      return run({ ...values, address: address ?? "" });
    });
}

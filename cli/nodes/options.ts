import type { Command } from "commander";
import { flag, passThrough, repeatable } from "../shared-options.ts";
import { type StackArguments, stackOptions } from "../stack/options.ts";

export interface SshArguments extends StackArguments {
  readonly host: string;
  /** The command and its arguments. Empty opens a login shell. */
  readonly command: readonly string[];
}

export interface LogsArguments extends StackArguments {
  readonly host: string;
  /** systemd units. */
  readonly units: readonly string[];
  readonly lines: string;
  readonly follow: boolean;
}

const defaultUnits = ["kubelet", "containerd"];

export interface NodeCommands {
  readonly ssh: (args: SshArguments) => Promise<void>;
  readonly logs: (args: LogsArguments) => Promise<void>;
}

/** Adds `keelson ssh` and `keelson logs`. */
export function addNodes(parent: Command, run: NodeCommands): void {
  const host = ["<host>", "Host name in the program, node name, or <cluster>/<host>"] as const;
  const ssh = stackOptions(parent.command("ssh"))
    .description("Open an SSH session on a host of the stack, or run a command on it")
    .argument(...host);
  passThrough(ssh, "Command to run (default: a login shell)").action(
    (name: string, command: readonly string[], values: StackArguments) =>
      run.ssh({ ...values, host: name, command }),
  );
  stackOptions(parent.command("logs"))
    .description("Show the kubelet and containerd logs of a host")
    .argument(...host)
    .addOption(repeatable("-u, --unit <name>", "systemd unit to show", defaultUnits.join(" and ")))
    .option("-n, --lines <number>", "Number of recent lines to show", "200")
    .addOption(flag("-f, --follow", "Keep printing new lines"))
    .action((name: string, { unit, ...values }: LogsArguments & { unit: readonly string[] }) =>
      run.logs({ ...values, host: name, units: unit.length === 0 ? defaultUnits : unit }),
    );
}

import type { Command } from "commander";
import { nearest } from "../../internal/validation/nearest.ts";
import { warnOfDeprecation } from "../keelson-command.ts";
import { aliasOf } from "../option-alias.ts";
import {
  anyCluster,
  jsonOption,
  oneCluster,
  outputOption,
  previewOption,
  repeatable,
  yesOption,
} from "../shared-options.ts";
import { type StackArguments, stackOptions } from "../stack/options.ts";

export interface SnapshotArguments extends StackArguments {
  readonly command: "create" | "list" | "verify";
  /** @default - the stack's only cluster for `create`, otherwise all of its clusters */
  readonly cluster?: string | undefined;
  /** The folder to download a new snapshot to. @default - it is not downloaded */
  readonly output?: string;
  readonly json: boolean;
  /** Whether `command` was the only argument, which could also be the name of a cluster. @default false */
  readonly isOnlyArgument?: boolean;
}

export interface RestoreArguments extends StackArguments {
  readonly cluster: string;
  /** The name or local path of the snapshot. @default - the latest snapshot */
  readonly snapshot?: string | undefined;
  /** The file with the recovery key. @default - the stack's keys decrypt the snapshot */
  readonly recoveryKey?: string;
  /** The nodes whose local volumes are lost. @default - none */
  readonly lostVolumes?: readonly string[];
  readonly yes: boolean;
  readonly preview: boolean;
}

export interface RecoveryKeyArguments extends StackArguments {
  /** @default - the stack's only cluster */
  readonly cluster?: string | undefined;
  /** The file for the key. @default - the key is printed */
  readonly output?: string;
}

type RunSnapshot = (args: SnapshotArguments) => Promise<void>;

/** Adds `keelson snapshot` and its subcommands. */
export function addSnapshot(parent: Command, run: RunSnapshot): void {
  const snapshot = parent.command("snapshot").description("Create, list and verify etcd snapshots");
  const add = (command: SnapshotArguments["command"], description: string): Command => {
    const isCreate = command === "create";
    // Only `create` shows it. The others need it if their name turns out to be a cluster's: see `resolveSubcommand`.
    return downloadOptions(stackOptions(snapshot.command(command)), { isHidden: !isCreate })
      .description(description)
      .addArgument(isCreate ? oneCluster() : anyCluster())
      .addOption(jsonOption())
      .action((cluster: string | undefined, values: SnapshotArguments) =>
        run({ ...values, command, cluster, isOnlyArgument: cluster === undefined }),
      );
  };
  add("create", "Take an etcd snapshot of a cluster now");
  add("list", "List the etcd snapshots on the control-plane hosts and in the backup destinations");
  add("verify", "Test that the latest snapshot in each location can be restored");
  acceptWithoutSubcommand(snapshot, run);
  addDeprecatedSnapshots(parent, run);
}

export function addRestore(parent: Command, run: (args: RestoreArguments) => Promise<void>): void {
  stackOptions(parent.command("restore"))
    .description("Restore a cluster from an etcd snapshot")
    .argument("<cluster>", "Cluster name")
    .argument("[snapshot]", "Snapshot name, or path of a local snapshot file (default: the latest)")
    .option(
      "--recovery-key <file>",
      "Decrypt the snapshot with this key; works even if the stack state is lost",
    )
    .addOption(
      repeatable(
        "--lost-volumes <nodes>",
        "Recreate the claims whose local volumes were on these nodes, separated by commas",
      ),
    )
    .addOption(previewOption())
    .addOption(yesOption())
    .action(
      (cluster: string, snapshot: string | undefined, { lostVolumes = [], ...values }: RestoreArguments) => {
        const nodes = lostVolumes.flatMap((each) => each.split(",")).map((node) => node.trim());
        return run({ ...values, cluster, snapshot, ...(nodes.length > 0 && { lostVolumes: nodes }) });
      },
    );
}

export function addRecoveryKey(parent: Command, run: (args: RecoveryKeyArguments) => Promise<void>): void {
  const output = outputOption("file", "Write the key to this new file instead of printing it");
  stackOptions(parent.command("recovery-key"))
    .description("Print the key that restores a cluster after its stack state is lost")
    .addArgument(oneCluster())
    .addOption(output)
    .addOption(aliasOf(output, "--to"))
    .action((cluster: string | undefined, values: RecoveryKeyArguments) => run({ ...values, cluster }));
}

function downloadOptions(command: Command, { isHidden }: { readonly isHidden: boolean }): Command {
  const output = outputOption("folder", "Also download the snapshot to this folder").hideHelp(isHidden);
  return command.addOption(output).addOption(aliasOf(output, "--to"));
}

/** `keelson snapshot [cluster]` is the deprecated spelling of `keelson snapshot create [cluster]`. */
function acceptWithoutSubcommand(snapshot: Command, run: RunSnapshot): void {
  downloadOptions(stackOptions(snapshot), { isHidden: true }).addOption(jsonOption());
  for (const option of snapshot.options) option.hideHelp();
  snapshot
    .usage("<command> [options]")
    .argument("[cluster]")
    .action((cluster: string | undefined, values: SnapshotArguments) => {
      const meant = nearest(
        cluster ?? "",
        snapshot.commands.map((each) => each.name()),
      );
      if (meant !== undefined) {
        const hint = `"${cluster ?? ""}" is read as the name of a cluster. Did you mean \`keelson snapshot ${meant}\`?`;
        snapshot.configureOutput().writeErr?.(`Warning: ${hint}\n`);
      }
      warnOfDeprecation(snapshot, "keelson snapshot [cluster]", "keelson snapshot create [cluster]");
      return run({ ...values, command: "create", cluster });
    })
    // Otherwise `keelson snapshot --stack prod list` would list the snapshots of another stack.
    .hook("preSubcommand", (_, subcommand) => {
      for (const [name, value] of Object.entries(snapshot.opts())) subcommand.setOptionValue(name, value);
    });
}

function addDeprecatedSnapshots(parent: Command, run: RunSnapshot): void {
  const snapshots = stackOptions(parent.command("snapshots", { hidden: true }))
    .description("Deprecated: use `keelson snapshot list` or `keelson snapshot verify`")
    .addArgument(anyCluster())
    .option("--verify", "Verify the latest snapshots instead of listing all")
    .addOption(jsonOption());
  snapshots.action(
    (cluster: string | undefined, { verify, ...values }: SnapshotArguments & { verify?: true }) => {
      const command = verify ? "verify" : "list";
      warnOfDeprecation(
        snapshots,
        `keelson snapshots${verify ? " --verify" : ""}`,
        `keelson snapshot ${command}`,
      );
      return run({ ...values, command, cluster });
    },
  );
}

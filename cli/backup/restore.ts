import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import { KeelsonError } from "../../internal/errors.ts";
import { type RestoreRequest, restoreVariable } from "../../stacks/components/restore.ts";
import { chooseCluster, type StackCluster } from "../stack/clusters.ts";
import { openStack, type OpenStack } from "../stack/open-stack.ts";
import { takeOverObjects } from "../stack/take-over-objects.ts";
import { updateCommand } from "../stack/update-command.ts";
import { withSecretFile } from "../stack/with-secret-file.ts";
import { hasTerminal } from "../stdio.ts";
import { requireConfirmable } from "./confirmation.ts";
import type { RestoreArguments } from "./options.ts";
import { readRecoveryKey } from "./recovery-key.ts";

/**
 * `keelson restore`: runs a Pulumi update that restores the cluster onto the hosts that the program declares now.
 * Pulumi shows its preview and asks for confirmation. Returns the exit code.
 */
export async function runRestore(args: RestoreArguments, signal: AbortSignal): Promise<number> {
  requireConfirmable(args, hasTerminal());
  const exitCode = await restore(await openStack(args, signal), args, signal);
  // Pulumi has exit codes of its own, which mean something else for keelson.
  if (exitCode === 0) return 0;
  return signal.aborted ? 130 : 1;
}

async function restore(stack: OpenStack, args: RestoreArguments, signal: AbortSignal): Promise<number> {
  const { recoveryKey, cluster } = args;
  const key = recoveryKey === undefined ? undefined : await readRecoveryKey(recoveryKey, cluster);
  const order = restoreRequest(stack, args, key);
  if (key === undefined) return run(stack, args, order);
  // A rerun finds the cluster in the stack, and may still have objects to take over.
  return takeOverObjects(stack, { clusters: [cluster], preview: args.preview, signal }, () =>
    withSecretFile(key, (keyFile) => run(stack, args, { ...order, keyFile })),
  );
}

/**
 * Builds the restore request that is passed to the Pulumi program.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if the stack and the key may mean different clusters, or neither knows the cluster
 */
export function restoreRequest(
  { clusters }: Pick<OpenStack, "clusters">,
  { cluster: name, snapshot, lostVolumes }: Pick<RestoreArguments, "cluster" | "snapshot" | "lostVolumes">,
  key: string | undefined,
): RestoreRequest {
  const known = clusters.find(({ cluster }) => cluster.name === name);
  if (key === undefined) requireCluster(clusters, name);
  else if (known && snapshot === undefined) requireOwnKey(known, key);
  return {
    cluster: name,
    run: randomUUID(),
    // The program runs in the project directory, so a relative path would not resolve there.
    ...(snapshot !== undefined && { snapshot: snapshot.includes("/") ? resolve(snapshot) : snapshot }),
    ...(lostVolumes !== undefined && { lostVolumes }),
    ...(known === undefined && { recoversIdentity: true }),
  };
}

function requireCluster(clusters: OpenStack["clusters"], name: string): void {
  if (clusters.length > 0) return void chooseCluster(clusters, name);
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot restore "${name}": the stack has no cluster`, {
    fix: "Select the cluster's stack with --stack. If its state is lost, pass --recovery-key <file>",
  });
}

/**
 * After the state was lost, an update may have created an empty cluster with the same name. Its latest snapshot would
 * be the wrong one.
 */
function requireOwnKey({ cluster, identity }: StackCluster, key: string): void {
  if (key === identity.recovery?.key) return;
  const state = `the stack already has a cluster with that name (ID ${identity.clusterId}), but --recovery-key is not that cluster's key, so its latest snapshot may be the wrong one`;
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot restore "${cluster.name}": ${state}`, {
    fix: "If the key is an older key of this cluster, name the snapshot: `keelson restore <cluster> <snapshot> --recovery-key <file>`. If the stack's cluster was created after the state was lost, destroy it first, or restore into an empty stack",
  });
}

async function run(
  { openPulumi, stackFlags }: OpenStack,
  args: RestoreArguments,
  order: RestoreRequest,
): Promise<number> {
  process.env[restoreVariable] = JSON.stringify(order);
  // With --yes nobody reads the preview, and it would wait for the unreachable hosts a second time.
  const unattended = args.yes && !args.preview ? ["--skip-preview"] : [];
  // The program's other clusters are not in the stack either, and are refused until they are adopted or restored.
  if (unattended.length > 0 && order.recoversIdentity === true) unattended.push("--continue-on-error");
  const exitCode = await openPulumi().run([...updateCommand(args), ...stackFlags, ...unattended]);
  // Pulumi reads the apps before the restore, and then skips those that look unchanged. An empty stack applies them all.
  if (exitCode === 0 && !args.preview && order.recoversIdentity !== true)
    process.stderr.write(rewoundAppsWarning(order.cluster, stackFlags));
  return exitCode;
}

function rewoundAppsWarning(cluster: string, stackFlags: readonly string[]): string {
  const update = ["pulumi up --refresh", ...stackFlags].join(" ");
  return `Warning: cluster "${cluster}" is restored, but its apps and add-ons are back at the releases in the snapshot, unless this run updated them.
  To deploy the releases that the program declares, run \`${update}\`
`;
}

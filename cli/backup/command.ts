import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { fetchSnapshot, listSnapshots, openOperation } from "../../bootstrap/index.ts";
import type { Operation } from "../../bootstrap/index.ts";
import { alignColumns } from "../terminal-text.ts";
import { chooseCluster, snapshotHosts } from "../stack/clusters.ts";
import { openStack, type OpenStack } from "../stack/open-stack.ts";
import { withPool } from "../stack/with-pool.ts";
import { requireConfirmable } from "./confirmation.ts";
import { requireClusters } from "./no-cluster.ts";
import type { BackupArguments } from "./options.ts";
import { exportRecoveryKey } from "./recovery-key.ts";
import { restore } from "./restore.ts";
import { takeOrExplain } from "./snapshot.ts";
import { verifyClusters } from "./verify.ts";

interface Session extends OpenStack {
  readonly args: BackupArguments;
  readonly signal: AbortSignal;
}

/** Runs a backup or restore command and returns its exit code. */
export async function runBackup(args: BackupArguments, signal: AbortSignal): Promise<number> {
  if (args.command === "restore") requireConfirmable(args, process.stdin.isTTY && process.stdout.isTTY);
  return commands[args.command]({ ...(await openStack(args, signal)), args, signal });
}

const commands: Readonly<Record<BackupArguments["command"], (session: Session) => Promise<number>>> = {
  snapshot,
  snapshots,
  restore: async (session) => {
    const exitCode = await restore(session, session.args, session.signal);
    // Pulumi has exit codes of its own, which mean something else for keelson.
    if (exitCode === 0) return 0;
    return session.signal.aborted ? 130 : 1;
  },
  "recovery-key": async ({ args, clusters }) => {
    await exportRecoveryKey(chooseCluster(clusters, args.cluster), args.to);
    return 0;
  },
};

async function snapshot({ args, clusters, signal }: Session): Promise<number> {
  const known = chooseCluster(clusters, args.cluster);
  const { cluster, identity } = known;
  return withHosts(signal, async (operation) => {
    const taken = await takeOrExplain(operation, { cluster, identity, hosts: snapshotHosts(known) });
    // Scripts read the snapshot's path from stdout.
    for (const place of taken.copiedTo)
      process.stderr.write(`Copied the snapshot to ${place}, and verified the copy.\n`);
    if (args.to === undefined)
      return print(args, { ...taken, cluster: cluster.name }, `${taken.host}:${taken.path}`);
    const folder = resolve(args.to);
    await mkdir(folder, { recursive: true });
    const path = join(folder, taken.name);
    await fetchSnapshot(taken, path, signal);
    return print(args, { ...taken, cluster: cluster.name, path }, path);
  });
}

async function snapshots({ args, clusters, signal }: Session): Promise<number> {
  requireClusters(clusters, `${args.verify ? "verify" : "list"} snapshots`);
  const chosen = args.cluster === undefined ? clusters : [chooseCluster(clusters, args.cluster)];
  if (args.verify) return withHosts(signal, (operation) => verifyClusters(operation, chosen, args));
  return withHosts(signal, async (operation) => {
    const lists = await Promise.all(
      chosen.map(async ({ cluster, identity: { clusterId }, ...known }) => {
        const found = await listSnapshots(operation, { cluster, clusterId, hosts: snapshotHosts(known) });
        return found.map((each) => ({ ...each, cluster: cluster.name }));
      }),
    );
    if (args.json) for (const each of lists.flat()) print(args, each, "");
    else process.stdout.write(`${tableOf(lists.flat())}\n`);
    return 0;
  });
}

type ListedSnapshot = Awaited<ReturnType<typeof listSnapshots>>[number] & { readonly cluster: string };

function print({ json }: BackupArguments, taken: ListedSnapshot, text: string): number {
  const { cluster, name, bytes, host, path } = taken;
  const line = json ? JSON.stringify({ cluster, name, taken: taken.taken, bytes, host, path }) : text;
  process.stdout.write(`${line}\n`);
  return 0;
}

function tableOf(found: readonly ListedSnapshot[]): string {
  if (found.length === 0)
    return "No snapshots were found on the reachable control-plane hosts or in the backup destinations";
  const rows = found.map(({ cluster, taken, bytes, host, name }) => [
    cluster,
    taken.toISOString().replace(/\.\d+Z$/, "Z"),
    bytes === undefined ? "" : `${(bytes / 1024 ** 2).toFixed(1)} MiB`,
    host,
    name,
  ]);
  return alignColumns([["CLUSTER", "TAKEN", "SIZE", "WHERE", "SNAPSHOT"], ...rows]).join("\n");
}

async function withHosts(
  signal: AbortSignal,
  work: (operation: Operation) => Promise<number>,
): Promise<number> {
  const onSilence = (why: string): void => void process.stderr.write(`${why}\n`);
  return withPool((pool) => work(openOperation({ pool, signal, onSilence })));
}

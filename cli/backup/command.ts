import { mkdir } from "node:fs/promises";
import { join, resolve } from "node:path";
import { fetchSnapshot, listSnapshots, openOperation, type Operation } from "../../bootstrap/index.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { alignColumns } from "../terminal-text.ts";
import { chooseCluster, snapshotHosts, type StackCluster } from "../stack/clusters.ts";
import { openStack } from "../stack/open-stack.ts";
import { withPool } from "../stack/with-pool.ts";
import { print, printToStderr } from "../stdio.ts";
import { requireClusters } from "./no-cluster.ts";
import type { SnapshotArguments } from "./options.ts";
import { takeOrExplain } from "./snapshot.ts";
import { resolveSubcommand } from "./subcommand.ts";
import { verifyClusters } from "./verify.ts";

/** Runs a subcommand of `keelson snapshot` and returns its exit code. */
export async function runSnapshot(given: SnapshotArguments, signal: AbortSignal): Promise<number> {
  const { clusters } = await openStack(given, signal);
  const names = clusters.map(({ cluster }) => cluster.name);
  const args = resolveSubcommand(given, names, printToStderr);
  return withPool((pool) => {
    const operation = openOperation({ pool, signal, onSilence: printToStderr });
    if (args.command === "create") return create(operation, chooseCluster(clusters, args.cluster), args);
    requireClusters(clusters, `${args.command} snapshots`);
    const chosen = args.cluster === undefined ? clusters : [chooseCluster(clusters, args.cluster)];
    return args.command === "verify"
      ? verifyClusters(operation, chosen, args)
      : list(operation, chosen, args);
  });
}

async function create(operation: Operation, known: StackCluster, args: SnapshotArguments): Promise<number> {
  const { cluster, identity } = known;
  const taken = await takeOrExplain(operation, { cluster, identity, hosts: snapshotHosts(known) });
  // Scripts read the snapshot's path from stdout.
  for (const place of taken.copiedTo)
    printToStderr(`Copied the snapshot to ${place}, and verified the copy.`);
  if (args.output === undefined)
    return printSnapshot(args, { ...taken, cluster: cluster.name }, `${taken.host}:${taken.path}`);
  const folder = resolve(args.output);
  await mkdir(folder, { recursive: true });
  const path = join(folder, taken.name);
  await fetchSnapshot(taken, path, operation.signal);
  return printSnapshot(args, { ...taken, cluster: cluster.name, path }, path);
}

async function list(
  operation: Operation,
  chosen: readonly StackCluster[],
  args: SnapshotArguments,
): Promise<number> {
  const unread: string[] = [];
  const listing: Operation = {
    ...operation,
    onSilence: (problem) => {
      unread.push(problem);
      printToStderr(problem);
    },
  };
  const lists = await Promise.all(
    chosen.map(async ({ cluster, identity: { clusterId }, ...known }) => {
      const found = await listSnapshots(listing, { cluster, clusterId, hosts: snapshotHosts(known) });
      return found.map((each) => ({ ...each, cluster: cluster.name }));
    }),
  );
  if (unread.length > 0 && lists.flat().length === 0) {
    throw new KeelsonError(
      "KEELSON_COMMAND_FAILED",
      "Cannot list snapshots: none was found, but not every host and backup destination could be read",
      { fix: "Correct the errors above, then run the same command again" },
    );
  }
  if (args.json) for (const each of lists.flat()) printSnapshot(args, each, "");
  else print(tableOf(lists.flat()));
  return 0;
}

type ListedSnapshot = Awaited<ReturnType<typeof listSnapshots>>[number] & { readonly cluster: string };

function printSnapshot({ json }: SnapshotArguments, taken: ListedSnapshot, text: string): number {
  const { cluster, name, bytes, host, path } = taken;
  const line = json ? JSON.stringify({ cluster, name, taken: taken.taken, bytes, host, path }) : text;
  print(line);
  return 0;
}

function tableOf(found: readonly ListedSnapshot[]): string {
  if (found.length === 0)
    return "No snapshots were found on the control-plane hosts or in the backup destinations";
  const rows = found.map(({ cluster, taken, bytes, host, name }) => [
    cluster,
    taken.toISOString().replace(/\.\d+Z$/, "Z"),
    bytes === undefined ? "" : `${(bytes / 1024 ** 2).toFixed(1)} MiB`,
    host,
    name,
  ]);
  return alignColumns([["CLUSTER", "TAKEN", "SIZE", "WHERE", "SNAPSHOT"], ...rows]).join("\n");
}

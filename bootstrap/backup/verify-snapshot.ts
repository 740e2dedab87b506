import { completeBackup } from "../../clusters/settings/backup.ts";
import type { Cluster } from "../../clusters/cluster.ts";
import type { Identity } from "../../clusters/identity.ts";
import { CommandError } from "../../errors.ts";
import { command } from "../../remote/quote.ts";
import type { Operation } from "../host/operation.ts";
import { paths } from "../host/paths.ts";
import { getCopy } from "./copies.ts";
import type { HeldSnapshot } from "./list-snapshots.ts";
import { backupKey, keyFile, sealing } from "./seal.ts";

/**
 * Rehearses the restore of a snapshot in a scratch folder of the host that has or reaches it: downloads it, authenticates and decrypts
 * it, and has etcdutl restore it. The cluster is not changed.
 *
 * @returns why the snapshot cannot be restored; undefined if it can
 */
export async function verifySnapshot(
  { signal }: Pick<Operation, "signal">,
  { cluster, identity }: { readonly cluster: Cluster; readonly identity: Identity },
  { name, path, place, runner }: HeldSnapshot,
): Promise<string | undefined> {
  const create = `mkdir -p ${paths.state} && mktemp -d ${paths.state}/verify.XXXXXX`;
  const folder = (await runner.run(create, { signal })).stdout.trim();
  try {
    const sealed = place === undefined ? path : `${folder}/sealed`;
    const settings = completeBackup(cluster.controlPlane?.backup ?? {});
    if (place !== undefined) await getCopy({ runner, path: sealed }, { name, place }, settings, signal);
    const key = keyFile(backupKey(identity), folder);
    await runner.write(key.path, key.content, { mode: 0o600, signal });
    await runner.run("nice -n 19 sh -s", { stdin: rehearsal(folder, sealed), signal });
    return undefined;
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return error.stderr.trim().split("\n").at(-1) || error.message;
  } finally {
    await runner.run(command`rm -rf ${folder}`).catch(() => undefined);
  }
}

/** The folder usually shares its disk with etcd, so the script first checks for room. It removes the plain data however it ends. */
function rehearsal(folder: string, sealed: string): string {
  return `set -e
umask 077
PATH=${paths.binaries}:$PATH
${command`folder=${folder} sealed=${sealed}`}
trap 'rm -rf "$folder"' EXIT
trap 'exit 1' HUP INT TERM PIPE
cd "$folder"
${sealing(folder)}
fail() { echo "$*" >&2; exit 1; }
is_whole "$sealed" || fail "it is damaged, or was encrypted with another cluster's key"
size=$(unseal "$sealed" | gzip -d | wc -c)
free=$(df -Pk . | awk 'END { print $4 }')
[ $((free * 1024)) -ge $((size * 2 + 268435456)) ] || fail "${paths.state} has $((free / 1024)) MiB free, too little to unpack $((size / 1048576)) MiB twice"
unseal "$sealed" | tar -xz
[ -s about.json ] && [ -s pki/ca.key ] || fail "it is incomplete"
etcdutl snapshot restore snapshot.db --data-dir rehearsal </dev/null
`;
}

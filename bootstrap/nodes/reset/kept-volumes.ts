import { posix } from "node:path";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { claimedVolumes, localVolumes } from "../../../internal/kube/local-volumes.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { configurationFolders, dataFoldersOf } from "../../core/host/data-folders.ts";
import { gatherFacts } from "../../inspection/facts/gather.ts";
import { readVolumeFolders } from "../../inspection/facts/volume-folders.ts";
import { listNodes } from "../drain/nodes.ts";

/** The folders in which a reset deletes. */
const emptied = [
  ...dataFoldersOf({ role: "controlPlane" }).flatMap(({ path, isKept }) => (isKept ? [] : path)),
  ...configurationFolders,
  ...["/etc/cni", "/opt/cni", "/opt/containerd", "/run", "/var/log/calico", "/var/log/containers"],
  ...["/var/lib/calico", "/var/lib/cni", "/var/lib/kube-proxy"],
];

/**
 * The names of a node's local volumes that are on its host, and that a reset leaves there. The volume of a CSI driver is
 * never among them, because only the driver knows where its data is. Changes nothing.
 */
export async function keptVolumes(
  client: KubeClient,
  runner: Runner | undefined,
  nodeName: string,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const { labels = {} } = (await listNodes(client, signal)).get(nodeName) ?? {};
  const local = (await localVolumes(client, { name: nodeName, labels }, [], signal)).map(({ name }) => name);
  if (runner === undefined || local.length === 0) return [];
  const volumes = (await claimedVolumes(client, signal)).filter(({ metadata }) =>
    local.includes(metadata.name),
  );
  const present = (await readVolumeFolders(runner, volumes, signal)).filter(
    ({ state }) => state === "present",
  );
  const moreFolders = present.map(({ path }) => path);
  const { folders = {} } = await gatherFacts(runner, { files: [], units: {}, moreFolders }, signal);
  return present
    .filter(({ path }) => ![path, folders[path]?.target ?? path].some(isEmptied))
    .map(({ volume }) => volume.metadata.name);
}

function isEmptied(path: string): boolean {
  return emptied.some((folder) => `${posix.normalize(path)}/`.startsWith(`${folder}/`));
}

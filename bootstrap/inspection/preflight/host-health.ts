// Whether a host is a healthy node, based on its facts and its Node. No setting of the program changes the answer.
import { dataFoldersOf } from "../../core/host/data-folders.ts";
import type { NodeFacts } from "../../core/host/node-facts.ts";
import { missingDisks } from "../../phases/os/missing-disks.ts";
import { isJoined } from "./check-host.ts";
import { checkSpace } from "./check-space.ts";
import type { PreflightInput } from "./input.ts";

type Observed = Pick<PreflightInput, "cluster" | "clusterId" | "host" | "facts"> & {
  readonly node?: NodeFacts | undefined;
};

/** Whether a node of this cluster is down, or lacks the disks to take a change. A new host is not unhealthy. Pure. */
export function isUnhealthy(observed: Observed): boolean {
  const { cluster, clusterId, host, facts, node } = observed;
  if (facts.owner !== undefined && facts.owner.clusterId !== clusterId) return false;
  // Without a CNI plugin, a Node is NotReady until the program has installed one.
  if (node?.ready === false && (cluster.network.cni !== "none" || !facts.kubernetes.kubeletHealthy))
    return true;
  if (!isJoined(observed)) return false;
  const isServing = host.role === "worker" || facts.kubernetes.apiReady;
  return !isServing || facts.units["kubelet.service"]?.active !== true || hasFaultyDisk(observed);
}

function hasFaultyDisk(observed: Observed): boolean {
  const { cluster, host, facts } = observed;
  const folders = dataFoldersOf(host, cluster);
  return (
    checkSpace(observed).length > 0 ||
    missingDisks(facts, folders).length > 0 ||
    folders.some(({ path, isEssential }) => isEssential && facts.folders?.[path]?.isReadOnly)
  );
}

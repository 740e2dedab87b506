import { type Problem, ProblemsError } from "../../../internal/errors.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { moveMemberAdvice } from "../../../internal/kube/hosted-etcd.ts";
import { type LocalVolume, localVolumes } from "../../../internal/kube/local-volumes.ts";
import { listNodes } from "./nodes.ts";

/** Nodes that are about to be removed. */
export interface NodeRemoval {
  readonly nodeNames: readonly string[];
  /** The names of the volumes that stay on a host which joins again. @default [] */
  readonly kept?: readonly string[];
  /** Whether the user has accepted the loss of their local volumes. */
  readonly force: boolean;
  /** What else the user can do, appended to the fix of each volume. */
  readonly alternatives: string;
  readonly signal: AbortSignal;
  /** Completes "Cannot" in the error. @default - remove node "NAME" */
  readonly action?: string;
}

/**
 * Checks the local volumes of nodes before they are removed, whether or not they are drained.
 *
 * @returns a warning for each volume that `force` abandons
 * @throws ProblemsError with every volume, unless the removal is forced
 */
export async function guardLocalVolumes(
  client: KubeClient,
  { nodeNames, kept = [], force, alternatives, signal, action }: NodeRemoval,
): Promise<readonly string[]> {
  const nodes = await listNodes(client, signal);
  const staying = [...nodes].flatMap(([name, { labels }]) =>
    nodeNames.includes(name) ? [] : { name, labels },
  );
  const problems: Problem[] = [];
  const warnings: string[] = [];
  for (const name of nodeNames) {
    const volumes = await localVolumes(
      client,
      { name, labels: nodes.get(name)?.labels ?? {} },
      staying,
      signal,
    );
    for (const volume of volumes.filter((each) => !kept.includes(each.name))) {
      const problem = problemOf(volume, name, alternatives);
      const next = volume.isRetained
        ? ""
        : `. If the node does not return, no pod can use the claim. ${freeClaimFix(volume)}`;
      problems.push(problem);
      warnings.push(
        `data will be lost because drain.force is set: ${problem.where} ${problem.message}${next}`,
      );
    }
  }
  if (force) return warnings;
  if (problems.length === 0) return [];
  const noun = nodeNames.length === 1 ? "node" : "nodes";
  throw new ProblemsError(action ?? `remove ${noun} "${nodeNames.join('", "')}"`, problems);
}

/** How to replace a claim whose volume is on a node that no longer exists. Pure. */
export function freeClaimFix({ name, claim, etcdMembers }: LocalVolume): string {
  if (etcdMembers === 1) return "Otherwise restore the hosted cluster with `keelson restore`";
  if (etcdMembers !== undefined)
    return "The next `pulumi up` replaces this member of a hosted cluster's etcd";
  const [namespace = "", claimName = ""] = claim.split("/");
  return `To start with an empty volume, run \`kubectl delete pvc -n ${namespace} ${claimName}\`, \`kubectl delete pv ${name}\` and \`pulumi up --refresh\``;
}

function problemOf(
  { name, claim, isRetained, etcdMembers }: LocalVolume,
  node: string,
  alternatives: string,
): Problem {
  const owner = isRetained ? "PersistentVolume" : "claim";
  return {
    code: "KEELSON_DRAIN_BLOCKED",
    where: `PersistentVolume "${name}"`,
    message: `holds the data of ${isRetained ? "the deleted claim" : "claim"} ${claim} on the disk of node "${node}"`,
    fix:
      etcdMembers === undefined || isRetained
        ? `Move the data and delete the ${owner}${alternatives}`
        : moveMemberAdvice(etcdMembers, node, claim),
  };
}

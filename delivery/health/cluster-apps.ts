import { KubeApi } from "../../internal/kube/api.ts";
import { DaemonSet, Deployment, Secret, StatefulSet } from "../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { idLabel, type Inventory, isKeelsonParent, readParent } from "../inventory/apply-set.ts";
import { listsObject } from "../inventory/listed-objects.ts";
import type { TargetCluster } from "../api/session.ts";
import { evaluateObjects, type SetHealth } from "./set-health.ts";
import { readHealth } from "./watch-health.ts";

/** The health of one app of a cluster. */
export interface AppHealth extends Pick<SetHealth, "state" | "reasons"> {
  readonly app: string;
}

/** The inventories of all apps that keelson has deployed to a cluster, with either engine and from any stack. */
export async function listApps(
  { client }: TargetCluster,
  signal: AbortSignal,
): Promise<readonly KubeObject[]> {
  return (await new KubeApi(client, signal).list(Secret, { labels: idLabel })).filter(isKeelsonParent);
}

/** The name of the Workload that created an inventory. */
export function appNameOf({ metadata }: Pick<KubeObject, "metadata">): string {
  return metadata.name.replace(/^keelson-/u, "");
}

/**
 * Reads the health of the apps with these inventories. An inventory of the "objects" engine does not name the kinds of
 * its objects, so the Deployments, StatefulSets and DaemonSets stand for such an app. Pods on unreachable nodes count,
 * because an upgrade that loses nodes must not pass its gate.
 *
 * @throws KeelsonError KEELSON_API_UNAVAILABLE, KEELSON_ABORTED; KubeError
 */
export async function readAppHealth(
  cluster: TargetCluster,
  parents: readonly KubeObject[],
  signal: AbortSignal,
): Promise<readonly AppHealth[]> {
  let workloads: readonly KubeObject[] | undefined;
  const found: AppHealth[] = [];
  for (const parent of parents) {
    const inventory: Inventory = { name: parent.metadata.name, namespace: parent.metadata.namespace ?? "" };
    const app = appNameOf(parent);
    if (readParent(inventory, parent).kinds.size > 0) {
      found.push({ app, ...(await readHealth(cluster, { inventory, signal, countsLostNodes: true })) });
      continue;
    }
    workloads ??= await listWorkloads(new KubeApi(cluster.client, signal));
    found.push({ app, ...evaluateObjects(workloads.filter((object) => listsObject(parent, object))) });
  }
  return found;
}

async function listWorkloads(api: KubeApi): Promise<readonly KubeObject[]> {
  return (await Promise.all([api.list(Deployment), api.list(StatefulSet), api.list(DaemonSet)])).flat();
}

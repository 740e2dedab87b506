import { listSnapshots, openClient, type Operation } from "../../bootstrap/index.ts";
import { KubeApi } from "../../internal/kube/api.ts";
import { Node } from "../../internal/kube/model/kinds.ts";
import { isConditionTrue } from "../../internal/kube/model/readiness-conditions.ts";
import { accessTo } from "../stack/access.ts";
import { completeBackup } from "../../clusters/settings/backup.ts";
import type { RolloutState } from "../../fleet/waves/rollout.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { isUnreachable } from "../../internal/kube/unreachable.ts";
import { openReleases, storeReference } from "../../stacks/state/releases.ts";
import { RolloutRecords } from "../../fleet/store/rollout-records.ts";
import { StackRollouts } from "../../fleet/store/stack-rollouts.ts";
import type { TargetCluster } from "../../delivery/api/session.ts";
import type { SetSources } from "../../stacks/state/set-inputs.ts";
import { lockedSets, setsIn } from "../fleet/pulumi/stack-state.ts";
import type { OpenStack } from "../stack/open-stack.ts";
import { appsIn, holdersIn } from "../stack/rollout-places.ts";
import { connectToSet } from "../status/read-clusters.ts";
import { printToStderr } from "../stdio.ts";
import { snapshotHosts, type StackCluster } from "../stack/clusters.ts";
import type { ClusterRow, NodeRow } from "./report.ts";
import { controlPlaneLabel } from "../../internal/names/platform-constants.ts";

/** Describes a cluster from the stack state and its API server. */
export async function clusterRow(operation: Operation, known: StackCluster): Promise<ClusterRow> {
  const { cluster, certificates } = known;
  const { host, port } = cluster.endpoint;
  return {
    name: cluster.name,
    kubernetes: cluster.kubernetes,
    endpoint: `${host}:${String(port)}`,
    certificates: Object.values({ ...certificates?.authorities, ...certificates?.hosts }).sort()[0],
    backup: await backupOf(operation, known),
    nodes: await nodesOf(operation, known),
  };
}

async function nodesOf(
  operation: Operation,
  { cluster, kubeconfig, hosts }: StackCluster,
): Promise<readonly NodeRow[] | undefined> {
  if (kubeconfig === undefined) return undefined;
  const access = accessTo({ cluster, hosts }, kubeconfig);
  const client = await openClient(operation, access);
  try {
    const nodes = await new KubeApi(client, operation.signal).list(Node);
    return nodes.map(({ metadata: { name, labels = {} }, status }) => ({
      name,
      role: controlPlaneLabel in labels ? "control plane" : "worker",
      isReady: isConditionTrue({ status }, "Ready"),
      version: status?.nodeInfo?.kubeletVersion ?? "",
      system: status?.nodeInfo?.osImage ?? "",
    }));
  } catch (error) {
    if (isUnreachable(error)) return undefined;
    throw error;
  } finally {
    client.close();
  }
}

async function backupOf(
  operation: Operation,
  { cluster, identity: { clusterId }, ...known }: StackCluster,
): Promise<ClusterRow["backup"]> {
  const settings = cluster.controlPlane?.backup;
  if (settings === undefined) return undefined;
  const hosts = snapshotHosts(known);
  const found = await listSnapshots(operation, { cluster, clusterId, hosts }).catch((error: unknown) => {
    // A failing host is already listed among the report's problems.
    if (KeelsonError.is(error) && error.code !== "KEELSON_ABORTED") return [];
    throw error;
  });
  const [newest] = found.map(({ taken }) => taken).toSorted((a, b) => b.getTime() - a.getTime());
  return { everySeconds: completeBackup(settings).everySeconds, newest };
}

/** The last rollout of each app, from the release store or from the inventories of an app that waits for waves without one. */
export async function lastRollouts(
  { name, exported }: Pick<OpenStack, "name" | "exported">,
  signal: AbortSignal,
): Promise<readonly RolloutState[]> {
  const sets = lockedSets(setsIn(exported));
  const records = new RolloutRecords(await openReleases(storeReference(), { signal }), name);
  return new StackRollouts(records, {
    apps: () => Promise.resolve(appsIn(sets)),
    holders: (app) => holdersIn(sets, app, (inputs, work) => onClusterOf(inputs, signal, work)),
    hasStore: () => undefined,
    warn: (message) => {
      printToStderr(`Warning: ${message}`);
    },
  }).readAll();
}

async function onClusterOf<Result>(
  inputs: SetSources,
  signal: AbortSignal,
  work: (target: TargetCluster) => Promise<Result>,
): Promise<Result> {
  const client = await connectToSet(inputs, signal);
  try {
    return await work({ name: inputs.cluster, client });
  } finally {
    client.close();
  }
}

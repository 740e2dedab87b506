import { minorOf } from "../../../clusters/kubernetes-versions.ts";
import { KeelsonError, type Problem, ProblemsError } from "../../../internal/errors.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import type { DrainPolicy } from "../../../internal/kube/drain-blockers.ts";
import { controlPlaneLabel } from "../../../internal/names/platform-constants.ts";
import { openClient } from "../../core/api/cluster-api.ts";
import { maintenanceBlockers } from "../drain/drain-node.ts";
import { listNodes } from "../drain/nodes.ts";
import type { ClusterAccess, Operation } from "../../core/host/operation.ts";
import { laggingKubelets } from "./version-skew.ts";

/** The nodes of a cluster that is about to be upgraded. */
export interface UpgradeDrains {
  readonly cluster: { readonly name: string; readonly kubernetes: string };
  /** The drain policy of each declared Node, by name. */
  readonly policies: Readonly<Record<string, DrainPolicy>>;
  /** Whether the run updates apps before it drains workers, so that budgets there only cause a warning. @default false */
  readonly updatesApps?: boolean;
}

/**
 * Checks before an upgrade that every node can be drained, because the control plane cannot be downgraded if a drain is
 * blocked later. That check is skipped if the API is unavailable; each drain checks again. A worker that stays pending
 * must remain within the version skew.
 *
 * @throws ProblemsError with every pod that cannot be evicted, and every kubelet that is too old
 */
export async function checkDrains(
  operation: Operation,
  request: UpgradeDrains & {
    readonly access: ClusterAccess;
    /** The last known kubelet version of each node, by name, in case the API does not tell. @default {} */
    readonly kubelets?: Readonly<Record<string, string>>;
  },
): Promise<void> {
  const client = await openClient(operation, request.access);
  try {
    const { signal, onWarning } = operation;
    const nodes = await listNodes(client, signal).catch(ignoreApiErrors);
    const reported = [...nodes].flatMap(([name, { kubeletVersion }]) =>
      name in request.policies && kubeletVersion !== "" ? [[name, kubeletVersion] as const] : [],
    );
    const kubelets = new Map([...Object.entries(request.kubelets ?? {}), ...reported]);
    const problems = [
      ...laggingKubelets(kubelets, request.cluster.kubernetes),
      ...(await upgradeDrainBlockers(client, request, signal, onWarning).catch(ignoreApiErrors)),
    ];
    if (problems.length > 0) throw new ProblemsError(`upgrade cluster "${request.cluster.name}"`, problems);
  } finally {
    client.close();
  }
}

/** The pods that cannot be evicted from the nodes that the upgrade drains. */
export async function upgradeDrainBlockers(
  client: KubeClient,
  { cluster, policies, updatesApps = false }: UpgradeDrains,
  signal: AbortSignal,
  onWarning?: Operation["onWarning"],
): Promise<readonly Problem[]> {
  const nodes = await listNodes(client, signal);
  const problems: Problem[] = [];
  for (const [name, { kubeletVersion, labels, ready }] of nodes) {
    // A worker that is down stays pending, and is not drained.
    if (!ready && !(controlPlaneLabel in labels)) continue;
    if (minorOf(kubeletVersion) === minorOf(cluster.kubernetes) || !(name in policies)) continue;
    const warn = (message: string): void => onWarning?.({ host: name, message });
    problems.push(
      ...(await maintenanceBlockers(client, name, {
        policy: policies[name],
        signal,
        nodes,
        defersBudgets: updatesApps && !(controlPlaneLabel in labels),
        onWarning: warn,
      })),
    );
  }
  return problems;
}

/** This run may be the one that repairs the API, or installs the CA that signed the kubeconfig used here. */
function ignoreApiErrors(error: unknown): readonly never[] {
  if (KeelsonError.is(error) && error.code !== "KEELSON_ABORTED") return [];
  throw error;
}

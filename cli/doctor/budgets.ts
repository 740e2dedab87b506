import { KubeApi } from "../../internal/kube/api.ts";
import type { KubeClient } from "../../internal/kube/client.ts";
import { isPermanentlyBlocked, readDrainFacts } from "../../internal/kube/drain-blockers.ts";
import { Node, Pod, PodDisruptionBudget } from "../../internal/kube/model/kinds.ts";
import { selectorText } from "../../internal/kube/model/label-selector.ts";
import type { Finding } from "./finding.ts";

const relaxed = JSON.stringify({ spec: { minAvailable: null, maxUnavailable: 1 } });

/** Reports the PodDisruptionBudgets for which keelson would refuse to drain a node, even for a reboot. */
export async function checkBudgets(client: KubeClient, signal: AbortSignal): Promise<readonly Finding[]> {
  const budgets = await new KubeApi(client, signal).list(PodDisruptionBudget);
  const exhausted = budgets.filter(({ status }) => status?.disruptionsAllowed === 0);
  return (await Promise.all(exhausted.map((budget) => checkBudget(client, budget, signal)))).flat();
}

async function checkBudget(
  client: KubeClient,
  budget: PodDisruptionBudget,
  signal: AbortSignal,
): Promise<readonly Finding[]> {
  const api = new KubeApi(client, signal);
  const { name, namespace } = budget.metadata;
  const isBlocked = (pod: Pod): boolean => isPermanentlyBlocked(pod, [budget]);
  const pods = await api.list(Pod, { namespace, labels: selectorText(budget.spec?.selector) });
  for (const node of new Set(pods.filter(isBlocked).flatMap(({ spec }) => spec?.nodeName ?? []))) {
    const drain = await readDrainFacts(client, node, { comesBack: true }, signal);
    if (!drain.pods.some(isBlocked)) continue;
    const isDraining = (await api.get(Node, node))?.spec?.unschedulable === true;
    return [
      {
        code: "KEELSON_DRAIN_BLOCKED",
        where: `PodDisruptionBudget ${namespace}/${name}`,
        message: `it never allows an eviction, so node "${node}" cannot be drained`,
        fix: "Add a replica, or let one pod be unavailable, as the command does. Make the same change where the budget is declared",
        run: ["kubectl", "patch", `pdb/${name}`, "-n", namespace, "--type=merge", "-p", relaxed],
        ...(isDraining && { before: "maintenance" }),
      },
    ];
  }
  return [];
}

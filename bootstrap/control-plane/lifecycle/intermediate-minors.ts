import { compareVersions, upgradePath } from "../../../clusters/kubernetes-versions.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { supplyFor } from "../../host-config/artifacts/supply.ts";
import { preparationPlan, servingPlan } from "../../phases/plan/plan.ts";
import { runPlan } from "../../phases/plan/run-plan.ts";
import { factsAfterUpgrade, componentVersions } from "../../nodes/upgrade/versions.ts";
import { waitForApi } from "./change-members.ts";
import { gatherControlPlaneFacts, inspectControlPlane } from "./inspect.ts";
import { declaredMembers, hostStateOf } from "./context.ts";
import type { ControlPlaneContext, ControlPlaneHost } from "./context.ts";
import { updateKubeadmConfig } from "./update-kubeadm-config.ts";
import { waitForQuorum } from "./wait-for-quorum.ts";

/**
 * Upgrades an existing control plane through each minor version before the target, because API servers cannot skip one.
 * Kubelets can, so they are left alone. Returns the resulting state, or in a preview the predicted one.
 *
 * @throws KeelsonError KEELSON_HOST_UNREACHABLE before any change if a host is unreachable and would be left behind
 */
export async function upgradeThroughMinors(context: ControlPlaneContext): Promise<ControlPlaneContext> {
  const versions = intermediateVersions(context);
  if (versions.length === 0) return context;
  const unreachable = context.hosts.find(({ view }) => view === undefined);
  if (unreachable) throw unreachable.connectionError;
  const repaired = context.hosts.find(({ beforeRepair }) => beforeRepair);
  if (repaired) throw leftBehind(repaired.host.name, versions);
  let passed: string | undefined;
  for (const kubernetes of versions) {
    await upgradeComponents(await inspectForVersion(context, kubernetes, passed));
    passed = kubernetes;
  }
  return inspectForVersion(context, context.request.cluster.kubernetes, passed);
}

/** The host's API server would run beside others that are two minor versions newer. */
function leftBehind(host: string, [next = ""]: readonly string[]): KeelsonError {
  return new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    `Cannot repair "${host}" in a run that upgrades the cluster by more than one minor version`,
    { fix: `Repair it with kubernetes set to at most ${next}, then upgrade further` },
  );
}

function intermediateVersions(context: ControlPlaneContext): readonly string[] {
  const existing = existingHosts(context).flatMap(({ view }) => (view ? componentVersions(view.facts) : []));
  const [oldest] = existing.sort(compareVersions);
  const path = oldest === undefined ? [] : upgradePath(oldest, context.request.cluster.kubernetes);
  // The preflight checks have already rejected hosts without an upgrade path.
  return "why" in path ? [] : path.slice(0, -1);
}

function existingHosts(context: ControlPlaneContext): readonly ControlPlaneHost[] {
  return context.hosts.filter(({ view }) => hostStateOf(context, view?.facts) === "complete");
}

/**
 * Inspects the control plane with another target version. A preview assumes that it has reached the version `passed`.
 */
function inspectForVersion(
  { operation, request, client, api }: ControlPlaneContext,
  kubernetes: string,
  passed: string | undefined,
): Promise<ControlPlaneContext> {
  const wanted = { ...request, cluster: { ...request.cluster, kubernetes } };
  const look: typeof gatherControlPlaneFacts = async (...asked) => {
    const facts = await gatherControlPlaneFacts(...asked);
    if (passed === undefined) return facts;
    const before = { cluster: { ...request.cluster, kubernetes: passed }, host: asked[1], facts };
    const { bundle } = await supplyFor(operation, { ...before, controlPlane: request.hosts });
    return factsAfterUpgrade(facts, bundle);
  };
  return inspectControlPlane(operation, wanted, { client, api, ...(operation.preview && { look }) });
}

async function upgradeComponents(context: ControlPlaneContext): Promise<void> {
  const { operation, isApiAvailable } = context;
  const existing = existingHosts(context);
  if (!isApiAvailable && !operation.preview) {
    for (const { target } of existing) await runPlan(operation, target, preparationPlan);
    await waitForQuorum(context, declaredMembers(context));
    await waitForApi(context);
  }
  for (const { target } of existing) await runPlan(operation, target, servingPlan);
  // The next minor's kubeadm cannot read an older configuration.
  await updateKubeadmConfig(context);
}

import { compareVersions, upgradePath } from "../../clusters/kubernetes-versions.ts";
import { supplyFor } from "../artifacts/supply.ts";
import { preparationPlan, servingPlan } from "../plan/plan.ts";
import { runPlan } from "../plan/run-plan.ts";
import { afterPassing, componentVersions } from "../upgrade/versions.ts";
import { waitForApi } from "./change-members.ts";
import { lookAtHost, openPlane, seatsOf, stateOf } from "./plane.ts";
import type { Plane, PlaneHost } from "./plane.ts";
import { recordNames } from "./record-names.ts";
import { waitForQuorum } from "./wait-for-quorum.ts";

/**
 * Takes a living control plane through the minors between its own and the wanted one, since API servers skip none. Kubelets may:
 * they stay as they are. Resolves with the plane as it is then; in a preview, as it will be.
 *
 * @throws KeelsonError KEELSON_HOST_UNREACHABLE before anything is changed if a host is silent, and would be left behind
 */
export async function passMinors(plane: Plane): Promise<Plane> {
  const versions = minorsOnTheWay(plane);
  if (versions.length === 0) return plane;
  const silent = plane.hosts.find(({ view }) => view === undefined);
  if (silent) throw silent.silence;
  let passed: string | undefined;
  for (const kubernetes of versions) {
    await pass(await reopen(plane, kubernetes, passed));
    passed = kubernetes;
  }
  return reopen(plane, plane.request.cluster.kubernetes, passed);
}

function minorsOnTheWay(plane: Plane): readonly string[] {
  const living = livingHosts(plane).flatMap(({ view }) => (view ? componentVersions(view.facts) : []));
  const [oldest] = living.sort(compareVersions);
  const path = oldest === undefined ? [] : upgradePath(oldest, plane.request.cluster.kubernetes);
  // Hosts that cannot come there have been refused.
  return "why" in path ? [] : path.slice(0, -1);
}

function livingHosts(plane: Plane): readonly PlaneHost[] {
  return plane.hosts.filter(({ view }) => stateOf(plane, view?.facts) === "whole");
}

/** The same control plane, which shall have another version. A preview takes it to have come to the one before. */
function reopen(
  { operation, request, client, api }: Plane,
  kubernetes: string,
  passed: string | undefined,
): Promise<Plane> {
  const wanted = { ...request, cluster: { ...request.cluster, kubernetes } };
  const look: typeof lookAtHost = async (...asked) => {
    const facts = await lookAtHost(...asked);
    if (passed === undefined) return facts;
    const before = { cluster: { ...request.cluster, kubernetes: passed }, host: asked[1], facts };
    const { bundle } = await supplyFor(operation, { ...before, controlPlane: request.hosts });
    return afterPassing(facts, bundle);
  };
  return openPlane(operation, wanted, { client, api, ...(operation.preview && { look }) });
}

async function pass(plane: Plane): Promise<void> {
  const { operation, answers } = plane;
  const living = livingHosts(plane);
  if (!answers && !operation.preview) {
    for (const { target } of living) await runPlan(operation, target, preparationPlan);
    await waitForQuorum(plane, seatsOf(plane));
    await waitForApi(plane);
  }
  for (const { target } of living) await runPlan(operation, target, servingPlan);
  // The kubeadm of the next minor reads no older configuration.
  await recordNames(plane);
}

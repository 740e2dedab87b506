import { compareVersions, minorOf } from "../../../clusters/kubernetes-versions.ts";
import { CommandError } from "../../../internal/errors.ts";
import { requireAllMembers } from "../etcd/downtime.ts";
import { missingImages } from "../../phases/runtime/images.ts";
import { takePreUpgradeSnapshot } from "../../nodes/upgrade/pre-upgrade-snapshot.ts";
import { componentVersions } from "../static-pods/phase.ts";
import { findRemovedApis } from "../../nodes/upgrade/removed-apis.ts";
import { componentVersions as livingVersions } from "../../nodes/upgrade/versions.ts";
import { beforeEtcdUpgrade } from "./before-etcd-upgrade.ts";
import { type ControlPlaneContext, declaredMembers } from "./context.ts";
import { preloadImages } from "./preload-images.ts";
import { queryMembers } from "./wait-for-quorum.ts";

/**
 * Prepares the upgrade of an existing control plane: warns about removed APIs, checks etcd, takes a snapshot and
 * preloads images on all nodes. A preview shows the same warnings.
 */
export async function beforeUpgrade(context: ControlPlaneContext): Promise<void> {
  const due = context.hosts.flatMap(({ view }) =>
    view && componentVersions.plan(view).length > 0 ? [view] : [],
  );
  const [existing] = due.flatMap(({ facts }) => livingVersions(facts)).sort(compareVersions);
  if (existing === undefined || existing === context.request.cluster.kubernetes) {
    await beforeEtcdUpgrade(context);
    if (!context.operation.preview && needsNewAddonImages(context)) await preloadImages(context);
    return;
  }
  await warnOfRemovedApis(context);
  await requireHealthyEtcd(context);
  // A resumed upgrade takes no snapshot: it would overwrite the pre-upgrade one with data of both versions.
  const hasBegun = context.hosts.some(
    ({ view }) => view && livingVersions(view.facts).some((each) => each !== existing),
  );
  if (context.isApiAvailable && !hasBegun)
    await takePreUpgradeSnapshot(context.operation, context.request, existing);
  if (!context.operation.preview) await preloadImages(context);
}

/**
 * A newer keelson or another artifact origin brings new add-on images, which roll out on all nodes before the workers
 * are updated.
 */
function needsNewAddonImages({ hosts }: ControlPlaneContext): boolean {
  return hosts.some(({ view }) => {
    const isRunning =
      view?.facts.kubernetes.kubeletConf === true && view.facts.units["containerd.service"]?.active === true;
    return isRunning && missingImages(view).some(({ role }) => role === "node");
  });
}

/** This run can repair members whose hosts are reachable. Each restart checks the quorum again. */
async function requireHealthyEtcd(context: ControlPlaneContext): Promise<void> {
  const unreachable = context.hosts.find(({ view }) => view === undefined);
  if (unreachable) throw unreachable.connectionError;
  if (!context.isApiAvailable) return;
  const declaredHosts = declaredMembers(context);
  const { members = [] } = (await queryMembers(context, declaredHosts)) ?? {};
  const complete = declaredHosts.filter(({ state }) => state === "complete").map(({ address }) => address);
  const repaired = context.hosts.flatMap(({ host, beforeRepair }) => (beforeRepair ? host.nodeAddress : []));
  requireAllMembers(members, [...complete, ...repaired], `upgrade cluster "${context.request.cluster.name}"`);
}

async function warnOfRemovedApis({ operation, request, hosts }: ControlPlaneContext): Promise<void> {
  const { kubernetes } = request.cluster;
  const asked = hosts.map(async ({ host, runner, view }) => {
    if (runner === undefined || view?.facts.kubernetes.apiReady !== true) return;
    const removed = await findRemovedApis(runner, kubernetes, operation.signal).catch((error: unknown) => {
      if (!(error instanceof CommandError)) throw error;
      const message = `this API server's metrics cannot be read, so it is unknown whether clients still request APIs that Kubernetes ${minorOf(kubernetes)} no longer serves. Check apiserver_requested_deprecated_apis in \`kubectl get --raw /metrics\``;
      operation.onWarning?.({ host: host.name, message });
      return [];
    });
    if (removed.length === 0) return;
    const message = `clients still request ${removed.join(", ")} from this API server, which Kubernetes ${minorOf(kubernetes)} no longer serves. Move these clients to a newer API version, or they will fail after the upgrade`;
    operation.onWarning?.({ host: host.name, message });
  });
  await Promise.all(asked);
}

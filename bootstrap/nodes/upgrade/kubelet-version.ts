import { minorOf } from "../../../clusters/kubernetes-versions.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import type { BundleFile } from "../../../internal/toolchain/bundle/bundle.ts";
import { drainAnnotation } from "../../../internal/kube/drain.ts";
import { isInPool, poolOf } from "../../core/api/node-settings.ts";
import type { NodeFacts } from "../../core/host/node-facts.ts";
import { drainForMaintenance, returnToService } from "../drain/drain-node.ts";
import { listNodes } from "../drain/nodes.ts";
import { withDrainSlot } from "../drain/slots.ts";
import { unlessRejectedInPool, turnOf } from "../drain/turns.ts";
import { deliveryOf } from "../../host-config/artifacts/delivery.ts";
import { installFiles } from "../../host-config/artifacts/install-files.ts";
import { recordChecksums } from "../../host-config/artifacts/place-script.ts";
import type { ChangeContext, Phase } from "../../core/host/view.ts";
import { changeScript, newKubelet } from "../../host-config/kubelet-settings/change-script.ts";
import { kubeletDifferences } from "../../host-config/kubelet-settings/difference.ts";
import { tryKubelet } from "../../host-config/kubelet-settings/phase.ts";
import { isDeferredKubelet } from "../../phases/runtime/binaries.ts";
import { recordLoadedCertificate } from "../../phases/node/kubelet-report.ts";
import { apiOf } from "../../phases/node/node.ts";
import type { NodeView } from "../../phases/node/node.ts";
import { stopStaticPodsScript, prepareStaticPodRestart, waitForStaticPods } from "./static-pod-restart.ts";
import { waitForSoak } from "./soak.ts";
import { describeWindows, waitForWindow } from "./window.ts";
import { isOpen } from "../../../clusters/maintenance-window.ts";

/** A pool of a hundred nodes may take a day. */
const turnDeadlineMs = 24 * 60 * 60 * 1000;
/**
 * How long a pool waits for a node that is unavailable for another reason: a little longer than its repair may take.
 */
const unavailableNodeTimeoutMs = 200_000;

/**
 * Upgrades the kubelet of an existing node, a few nodes per pool at a time. Kubernetes requires a node to be drained
 * before its kubelet changes minor version.
 */
export const kubeletVersion: Phase<NodeView> = {
  title: "kubelet version",
  plan: (view) => {
    const file = view.bundle.files.find((each) => each.name === "kubelet" && isDeferredKubelet(view, each));
    if (file === undefined) return [];
    const was = versionOf(view);
    const before = movesPods(view) ? "drain the Node and run" : "run";
    const { host, facts, windows = [] } = view;
    const settings = facts.kubernetes.kubelet
      ? kubeletDifferences(host.kubelet ?? {}, facts.kubernetes.kubelet)
      : [];
    const kubelet = `kubelet ${file.version}${was === file.version ? " from a different build" : ` (was ${was})`}`;
    const hours = windows.length === 0 ? [] : [`within ${describeWindows(windows)}`];
    const intent = [`${before} ${kubelet}`, ...settings, ...hours].join(", ");
    return [{ intent, work: (context) => upgradeInTurn(view, context, file) }];
  },
};

function versionOf({ node, facts }: NodeView): string {
  return node?.kubeletVersion || (facts.owner?.kubernetes ?? "unknown");
}

function movesPods(view: NodeView): boolean {
  return minorOf(versionOf(view)) !== minorOf(view.bundle.kubernetes);
}

async function upgradeInTurn(view: NodeView, context: ChangeContext, file: BundleFile): Promise<void> {
  const { host, clusterId, maxUnavailable = 1, windows = [] } = view;
  const { signal, log } = context;
  const client = clientOf(view);
  const turn = {
    clusterId,
    nodeName: host.nodeName,
    maxUnavailable,
    signal,
    othersDeadlineMs: unavailableNodeTimeoutMs,
    pool: poolOf(host),
    joins: view.joins,
    deadlineMs: turnDeadlineMs,
    nodes: async () => withoutPendingWorkers(await listNodes(client, signal), view),
    onWaiting: log,
  };
  if (view.soak) await waitForSoak({ ...turn, ...view.soak, kubernetes: view.bundle.kubernetes });
  await stageKubelet(view, context, file);
  // The window may close while other nodes have their turn. When it reopens, the pool's health is checked again.
  for (let isDone = false; !isDone;) {
    await waitForWindow(windows, context);
    isDone = await withDrainSlot(turn, async () => {
      if (!isOpen(windows, Date.now())) return false;
      await unlessRejectedInPool(turnOf(view, context), () => drainAndReplace(view, context, file));
      return true;
    });
  }
}

/**
 * Leaves out the workers that were down before the run and that the upgrade has not reached, so that it cannot be what
 * broke them. They hold up neither their pool nor the next wave. Pure.
 */
export function withoutPendingWorkers(
  nodes: ReadonlyMap<string, NodeFacts>,
  { joins, bundle, soak }: Pick<NodeView, "joins" | "bundle" | "soak">,
): ReadonlyMap<string, NodeFacts> {
  const isPending = ([name, { kubeletVersion: version, annotations }]: readonly [
    string,
    NodeFacts,
  ]): boolean =>
    joins?.isDeferred(name) === true && version !== bundle.kubernetes && !(drainAnnotation in annotations);
  const wave = [...nodes].filter(([, node]) => soak?.pools.some((pool) => isInPool(node, pool)));
  // A soak period without any upgraded node would prove nothing.
  const needed = wave.every(isPending) ? wave.map(([name]) => name) : [];
  return new Map([...nodes].filter((entry) => !isPending(entry) || needed.includes(entry[0])));
}

/** Downloads the kubelet before the node's turn, so that no node is drained while it waits for a download. */
async function stageKubelet(view: NodeView, context: ChangeContext, file: BundleFile): Promise<void> {
  const delivery = { ...deliveryOf(file), path: newKubelet };
  await installFiles(context, view, { name: "kubelet", deliveries: [delivery] });
}

async function drainAndReplace(view: NodeView, context: ChangeContext, file: BundleFile): Promise<void> {
  const client = clientOf(view);
  const { nodeName } = view.host;
  const isDrained =
    movesPods(view) && (await drainForMaintenance(client, nodeName, { ...context, policy: view.drain }));
  const uncordon = async (): Promise<void> => {
    if (isDrained) await returnToService(client, nodeName, context);
  };
  try {
    await replaceKubelet(view, context, file);
  } catch (error) {
    // The kubelet was rolled back. If the API is unavailable, the next run uncordons the node.
    if (
      KeelsonError.is(error) &&
      error.code === "KEELSON_SETTING_REFUSED" &&
      view.drain?.keepCordoned !== true
    )
      await uncordon().catch(() => undefined);
    throw error;
  }
  await uncordon();
}

async function replaceKubelet(view: NodeView, context: ChangeContext, file: BundleFile): Promise<void> {
  const { host, node } = view;
  const { runner, signal, log } = context;
  const hasOwnPods = host.role === "controlPlane" && movesPods(view);
  if (hasOwnPods) await prepareStaticPodRestart(view, context);
  const script = changeScript(hasOwnPods ? stopStaticPodsScript : "");
  await tryKubelet(view, context, { what: `in version ${file.version}`, script });
  await runner.run(recordChecksums([deliveryOf(file)]), { signal });
  const wasReady = node?.ready === true;
  await waitFor({
    what: `Node "${host.nodeName}" to ${wasReady ? "be Ready" : "register"} with kubelet ${file.version}`,
    deadlineMs: 180_000,
    longestPauseMs: 1000,
    signal,
    probe: async () => {
      const now = await apiOf(view).node(host.nodeName);
      return (now?.kubeletVersion === file.version && (now.ready || !wasReady)) || undefined;
    },
    diagnose: () => apiOf(view).diagnose(host.nodeName),
    onWaiting: log,
  });
  if (hasOwnPods) await waitForStaticPods(view, context);
  await recordLoadedCertificate(view);
}

function clientOf({ client, cluster }: NodeView): KubeClient {
  if (client) return client;
  throw new KeelsonError(
    "KEELSON_API_UNAVAILABLE",
    `Cannot upgrade a node of cluster "${cluster.name}": no kubeconfig is available for its API`,
    {
      fix: "If your code calls keelson/bootstrap directly, pass the kubeconfig that the control plane returned. Otherwise report this as a bug in keelson",
    },
  );
}

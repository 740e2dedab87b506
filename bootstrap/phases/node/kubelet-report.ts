import { waitFor } from "../../../internal/waiting/wait.ts";
import { servingAnnotation, servingPatch } from "../../core/api/node-settings.ts";
import { diagnoseKubelet } from "../../core/host/diagnose-kubelet.ts";
import type { NodeFacts } from "../../core/host/node-facts.ts";
import type { ChangeContext } from "../../core/host/view.ts";
import { apiOf } from "./node.ts";
import type { NodeView } from "./node.ts";

interface Restart {
  /** Completes "waiting for". */
  readonly what: string;
  /** The Node as it was before the restart. */
  readonly before: NodeFacts | undefined;
}

/**
 * Waits until a kubelet that has just been restarted reaches the API, and its Node is as healthy as before.
 *
 * A kubelet posts its status when it starts, but `lastHeartbeatTime` counts whole seconds, so two starts can leave the
 * same value, which then stays for five minutes. It renews its Lease every ten seconds in any case.
 */
export async function waitForRestartedKubelet(
  view: NodeView,
  { runner, signal, log }: ChangeContext,
  { what, before }: Restart,
): Promise<void> {
  const api = apiOf(view);
  const { nodeName } = view.host;
  // Read after the restart, so that only the new kubelet can change it.
  const renewed = await api.leaseRenewal(nodeName);
  await waitFor({
    what,
    deadlineMs: 120_000,
    signal,
    probe: async () => {
      const node = await api.node(nodeName);
      if (node === undefined || (before?.ready === true && !node.ready)) return undefined;
      const hasPosted = node.heartbeat !== before?.heartbeat;
      return hasPosted || (await api.leaseRenewal(nodeName)) !== renewed || undefined;
    },
    diagnose: async (within) =>
      [await api.diagnose(nodeName), await diagnoseKubelet({ runner, signal: within })]
        .filter(Boolean)
        .join("; "),
    onWaiting: log,
  });
  await recordLoadedCertificate(view);
}

/**
 * Records on the Node that a restarted kubelet has loaded its first serving certificate. As a step of its own, this
 * would be missing from the preview, which plans with the facts from before the restart.
 */
export async function recordLoadedCertificate(view: NodeView): Promise<void> {
  const { serving } = view.facts.kubernetes;
  if (serving?.signer === "cluster" && view.node?.annotations[servingAnnotation] === "unread")
    await apiOf(view).patchNode(view.host.nodeName, servingPatch(serving.ends));
}

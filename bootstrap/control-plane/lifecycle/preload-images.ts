import { imagePrefetchPlan } from "../../phases/plan/plan.ts";
import { runPlan } from "../../phases/plan/run-plan.ts";
import { preloadWorkerImages } from "../../nodes/workers/worker.ts";
import { forEachWorker } from "./for-each-worker.ts";
import type { ControlPlaneContext } from "./context.ts";
import { maySkip } from "./skipped-hosts.ts";

/**
 * Loads the new version's images onto all nodes in parallel before an upgrade. The control plane hosts are then
 * upgraded one at a time, and DaemonSets roll out on each node before its own upgrade.
 */
export async function preloadImages(context: ControlPlaneContext): Promise<void> {
  // An unhealthy host gets its images with its own steps, whose failure holds up no other.
  const existing = context.hosts.filter(
    (each) => each.view?.facts.kubernetes.kubeletConf === true && !maySkip(context, each),
  );
  const controlPlanes = existing.map(({ target }) => runPlan(context.operation, target, imagePrefetchPlan));
  const outcomes = await Promise.allSettled([
    ...controlPlanes,
    forEachWorker(context, "preload images on the workers", preloadWorkerImages),
  ]);
  for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
}

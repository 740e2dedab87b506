import { leadWorker } from "../workers/worker.ts";
import { onWorkers } from "./on-workers.ts";
import type { Plane } from "./plane.ts";

/**
 * Leads the workers to the cluster's endpoint when hosts have left the control plane: the former one may have gone with them. The services
 * come next, and a DaemonSet stops to roll at the first node that nobody hears of.
 */
export async function leadWorkers(plane: Plane): Promise<void> {
  const { request, begin, snapshot } = plane;
  const hasMoved = begin === undefined && (request.removed ?? []).length > 0;
  // A restore into an empty stack does not know which hosts have left.
  if (!hasMoved && snapshot === undefined) return;
  await onWorkers(plane, "lead the workers to the control plane", (operation, worker) =>
    leadWorker(operation, worker, plane),
  );
}

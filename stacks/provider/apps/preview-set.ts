import { formatPreviews } from "../../../delivery/preview/format-previews.ts";
import type { ApplyOptions, KubeObject, TargetCluster } from "../../../delivery/index.ts";
import { missingPrerequisites } from "../../../delivery/plan/prerequisites.ts";
import { openSession } from "../../../delivery/api/session.ts";
import { isUnreachable } from "../../../delivery/api/unreachable.ts";
import { problemsIn } from "../../../internal/validation/problems-in.ts";
import { failedWebhookIn } from "../../../internal/kube/status.ts";
import { describeFailure } from "../core/failure.ts";
import type { Call } from "../core/resource.ts";

/**
 * Reports what a release would change. Returns false after a warning if the cluster lacks a CRD, a namespace or a working
 * webhook. Another step of the same update may provide it, and a failed preview would keep that step from running.
 */
export async function previewSet(
  call: Call,
  target: TargetCluster,
  objects: readonly KubeObject[],
  options: ApplyOptions,
): Promise<boolean> {
  try {
    const previews = await call.backend.delivery.preview(target, objects, options);
    call.inform(`${target.name}: ${formatPreviews(previews)}`);
    return true;
  } catch (error) {
    if (isUnreachable(error)) throw error;
    if (isOnlyWebhookDown(error)) {
      call.warn(
        `${target.name}: the update fails unless a webhook is repaired first. ${describeFailure(error)}`,
      );
      return false;
    }
    const session = openSession(target, [], options);
    const missing = await missingPrerequisites(session, objects, options.inventory.namespace).catch(() => []);
    if (missing.length === 0) throw error;
    call.warn(
      `${target.name}: cannot preview the app's changes, because the cluster lacks ${missing.join(", ")}. The update fails unless a resource in the Workload's dependsOn creates what is missing`,
    );
    return false;
  }
}

function isOnlyWebhookDown(error: unknown): boolean {
  return problemsIn(error).every(({ message }) => failedWebhookIn(message) !== undefined);
}

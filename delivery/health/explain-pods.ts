import { KeelsonError } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { unreadyPods } from "../../internal/kube/unready-pods.ts";
import { valueAt } from "../../internal/kube/model/fields.ts";
import { selectorText } from "../../internal/kube/model/label-selector.ts";
import { podTemplateAt } from "../../internal/kube/model/pod-template.ts";
import type { Session } from "../api/session.ts";

/**
 * Describes one unready pod of each workload, because a workload's own status does not say that an image is missing or
 * a probe fails. Pods that cannot be read, for example because of RBAC, are left out.
 */
export async function explainPods(
  { client }: Session,
  workloads: readonly KubeObject[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  const explain = async (workload: KubeObject): Promise<readonly string[]> => {
    const { namespace } = workload.metadata;
    const labelSelector = podSelectorOf(workload);
    if (namespace === undefined || labelSelector === "") return [];
    try {
      const pods = await unreadyPods(client, { namespace, labelSelector, signal });
      return pods.slice(0, 1).map(({ description }) => description);
    } catch (error) {
      if (KeelsonError.is(error)) return [];
      throw error;
    }
  };
  return (await Promise.all(workloads.map(explain))).flat();
}

function podSelectorOf(workload: KubeObject): string {
  if (workload.kind === "Job") return `batch.kubernetes.io/job-name=${workload.metadata.name}`;
  // A StatefulSet's rollout can be held up by a pod of an earlier template, which may have other labels.
  if (workload.kind === "StatefulSet") return selectorText(valueAt(workload, "spec.selector"));
  return selectorText({ matchLabels: podTemplateAt(workload, ["spec", "template"]).labels });
}

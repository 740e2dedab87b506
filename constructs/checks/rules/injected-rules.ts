import { formatAmount } from "../../../internal/kube/model/resources.ts";
import { containersOf } from "../../../internal/kube/model/resources-of-pod.ts";
import { admitted } from "../../capacity/admitted.ts";
import type { Workload } from "../../capacity/workloads.ts";
import { findAt } from "../../core/exceptions.ts";
import type { Finding } from "../../core/finding.ts";
import type { Rendered } from "../../core/rendered.ts";

/** Reports an injected container that requests more than its limit, as when only one of the two was changed. */
export function findInInjected(all: readonly Rendered[], workloads: readonly Workload[]): readonly Finding[] {
  return admitted(all, workloads).flatMap(({ rendered, pod, added }) =>
    containersOf(pod).init.flatMap(({ name, requests, limits }) => {
      const source = added.get(name);
      if (source === undefined) return [];
      return [...limits]
        .filter(([resource, limit]) => (requests.get(resource) ?? 0) > limit)
        .map(([resource, limit]) =>
          findAt(rendered.object, "invalid-value", source.fieldPath, {
            message: `container "${name}" requests more ${resource} than its limit of ${formatAmount(resource, limit)}, so the API server will reject the pods`,
            fix: `${source.fix}, and raise the limit too`,
          }),
        );
    }),
  );
}

import { ifForbidden } from "../../internal/kube/errors.ts";
import { valueAt } from "../../internal/kube/model/fields.ts";
import { Node, Pod } from "../../internal/kube/model/kinds.ts";
import { selectorText } from "../../internal/kube/model/label-selector.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { isLost } from "../../internal/kube/model/readiness-nodes.ts";
import type { Session } from "../api/session.ts";

/** The pods that a workload or a live Job selects. Empty without the RBAC permission to list them. */
export async function podsOf(session: Session, workload: KubeObject): Promise<readonly KubeObject[]> {
  const labels = selectorText(valueAt(workload, "spec.selector"));
  if (labels === "") return [];
  return session.api.list(Pod, { namespace: workload.metadata.namespace, labels }).catch(ifForbidden([]));
}

/** Whether a workload is among the owners of a pod or a ControllerRevision. */
export function isOwnedBy({ metadata }: KubeObject, workload: KubeObject): boolean {
  return (metadata.ownerReferences ?? []).some(({ uid }) => uid === workload.metadata.uid);
}

/** The names of the nodes whose kubelets do not report. Empty without the RBAC permission to list nodes. */
export async function readLostNodes(session: Session): Promise<readonly string[]> {
  return (await readNodes(session)).filter(isLost).map(({ metadata }) => metadata.name);
}

/** Empty without the RBAC permission to list them. */
export async function readNodes(session: Session): Promise<readonly KubeObject[]> {
  // A control plane without nodes, such as kcp, does not serve the kind.
  if ((await session.paths.find("v1", "Node", session.signal)) === undefined) return [];
  return session.api.list(Node).catch(ifForbidden([]));
}

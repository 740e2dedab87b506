import type { KubeObject, Labels, ManagedFields } from "../../internal/kube/model/object.ts";
import { nameOf } from "../../internal/kube/model/object.ts";
import { retryOnConflict } from "../api/retry-on-conflict.ts";
import type { Session } from "../api/session.ts";
import { findSameObject } from "../health/wait-for-deletion.ts";
import { updateManager } from "../inventory/apply-set.ts";
import { movedFromAnnotation } from "../inventory/siblings.ts";

/** The field managers of the tools that install objects, as opposed to controllers and manual edits. */
export const installers: readonly string[] = [
  "helm",
  "kubectl",
  "kubectl-client-side-apply",
  "kubectl-create",
];

/** Whether a field manager is one of kubectl's commands. */
export function isKubectl(manager: string): boolean {
  return /^kubectl(?:-|$)/u.test(manager);
}

/**
 * Removes field managers from an object without changing any value. The fields that they shared with the set then belong
 * to the set alone, so that it can change and remove them. Their other fields stay, without an owner.
 */
export async function dropManagers(
  session: Session,
  object: KubeObject,
  names: readonly string[],
  ofSubresource = "",
): Promise<void> {
  const isDropped = ({ manager, subresource = "" }: ManagedFields): boolean =>
    subresource === ofSubresource && names.includes(manager);
  if (!(object.metadata.managedFields ?? []).some(isDropped)) return;
  await editManagers(session, object, (entries) => entries.filter((each) => !isDropped(each)));
}

/** Gives the fields that one set has applied to another one, and records the move on the object. */
export function renameManager(session: Session, object: KubeObject, from: string, to: string): Promise<void> {
  const rename = (entry: ManagedFields): ManagedFields =>
    entry.manager === from && entry.operation === "Apply" ? { ...entry, manager: to } : entry;
  return editManagers(session, object, (entries) => entries.map(rename), { [movedFromAnnotation]: from });
}

/** Replaces the `managedFields` of an object, if it still exists. */
export async function editManagers(
  session: Session,
  object: KubeObject,
  edit: (entries: readonly ManagedFields[]) => readonly ManagedFields[],
  annotations?: Labels,
): Promise<void> {
  await retryOnConflict(session, `take over the fields of ${nameOf(object)}`, async () => {
    const live = await findSameObject(session, object);
    if (live === undefined) return;
    const { resourceVersion, managedFields = [] } = live.metadata;
    const metadata = {
      resourceVersion,
      managedFields: edit(managedFields),
      ...(annotations && { annotations }),
    };
    const kind = await session.paths.resourceOf(live, session.signal);
    await session.api.patch(kind, live.metadata, { metadata }, { fieldManager: updateManager });
  });
}

import { retryOnConflict } from "../../delivery/api/retry-on-conflict.ts";
import type { Session } from "../../delivery/api/session.ts";
import { defaultManager, partOfLabel, setId } from "../../delivery/inventory/apply-set.ts";
import { objectsAnnotation } from "../../delivery/inventory/listed-objects.ts";
import { findLive, readParentOf } from "../../delivery/inventory/live-state.ts";
import { writeParent } from "../../delivery/inventory/parent.ts";
import { Secret } from "../../internal/kube/model/kinds.ts";
import type { ManagedFields } from "../../internal/kube/model/object.ts";
import { formerManagers } from "../../internal/kube/pulumi-managers.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import type { StoredObject } from "../../stacks/guard/stored-apps.ts";
import { onCluster, pulumiManagerOf } from "./cluster.ts";
import type { Handover } from "./plan.ts";

/**
 * Makes an app's objects members of its set, as if the set had applied them. Only metadata changes. Adoption would not do:
 * it leaves behind the objects and fields that the program has dropped, and runs hooks and expired Jobs again.
 */
export function handOver(handover: Handover, signal: AbortSignal): Promise<void> {
  const { app, set, record } = handover;
  const { inventory } = set;
  const manager = defaultManager(inventory);
  return onCluster(set, signal, async (session) => {
    await writeParent(
      session,
      { inventory, manager },
      { record, before: await readParentOf(session, inventory) },
    );
    const metadata = { annotations: { [objectsAnnotation]: null } };
    await session.api.patch(Secret, inventory, { metadata }, { fieldManager: manager });
    const what = `hand over the objects of "${app.label}"`;
    await parallel(app.objects, { what, where: ({ key }) => key, limit: session.limit, signal }, (object) =>
      retryOnConflict(session, what, () => handOverObject(session, handover, object)),
    );
  });
}

async function handOverObject(session: Session, { app, set }: Handover, stored: StoredObject): Promise<void> {
  const live = await findLive(session, stored.live);
  if (live === undefined) return;
  const fieldManager = defaultManager(set.inventory);
  const { resourceVersion, managedFields = [] } = live.metadata;
  const metadata = {
    resourceVersion,
    labels: { [partOfLabel]: setId(set.inventory) },
    managedFields: renameManager(managedFields, pulumiManagerOf(app, stored.key), fieldManager),
  };
  const kind = await session.paths.resourceOf(live, session.signal);
  await session.api.patch(kind, live.metadata, { metadata }, { fieldManager });
}

/** Earlier managers of either engine are dropped, because a field that they share could never be removed. */
function renameManager(
  entries: readonly ManagedFields[],
  from: string,
  to: string,
): readonly ManagedFields[] {
  if (!entries.some(({ manager }) => manager === from)) return entries;
  const stale = [to, ...formerManagers(entries, from)];
  return entries
    .filter(({ manager }) => !stale.includes(manager))
    .map((entry) => (entry.manager === from ? { ...entry, manager: to } : entry));
}

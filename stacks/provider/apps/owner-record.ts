/** An app of the "objects" engine has an inventory without members, which records its objects and the stack that owns them. */
import {
  defaultManager,
  idLabel,
  type Inventory,
  readParent,
} from "../../../delivery/inventory/apply-set.ts";
import { readClusterUid } from "../../../delivery/inventory/live-state.ts";
import { Secret } from "../../../internal/kube/model/kinds.ts";
import {
  type ListedObject,
  objectListOf,
  objectsAnnotation,
} from "../../../delivery/inventory/listed-objects.ts";
import { writeParent } from "../../../delivery/inventory/parent.ts";
import { type Session } from "../../../delivery/api/session.ts";
import { recordedOwner, type StackOwner } from "../../../delivery/inventory/stack-owner.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import { hasStatus } from "../../../internal/kube/errors.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { findApp, type FoundApp } from "../../state/app-location.ts";

interface OwnerRecord {
  readonly inventory: Inventory;
  readonly owner: StackOwner;
  readonly objects: readonly ListedObject[];
}

/** The inventories of both engines in a namespace. Empty without the permission to list Secrets. */
export async function listInventories(session: Session, namespace: string): Promise<readonly KubeObject[]> {
  try {
    return await session.api.list(Secret, { namespace, labels: idLabel });
  } catch (error) {
    if (hasStatus(error, 403) || hasStatus(error, 404)) return [];
    throw error;
  }
}

/** Like `findApp`. This engine does not require the permission to read Secrets, and older guards name no inventory. */
export async function findOwnerRecord(session: Session, inventory: Inventory | undefined): Promise<FoundApp> {
  try {
    if (inventory !== undefined) return await findApp(session, inventory);
  } catch (error) {
    if (!hasStatus(error, 403)) throw error;
  }
  return { parent: undefined, clusterUid: await readClusterUid(session) };
}

/** Records the owner. Returns the reason if the cluster does not allow that, or the namespace does not exist. */
export async function writeOwnerRecord(
  session: Session,
  { inventory, owner, objects }: OwnerRecord,
  before: KubeObject | undefined,
): Promise<string | undefined> {
  try {
    const writer = { inventory, manager: defaultManager(inventory), stack: owner };
    await writeParent(session, writer, { record: readParent(inventory, before), before });
    const digests = objectListOf(objects);
    const metadata = { annotations: { [objectsAnnotation]: digests } };
    if (before?.metadata.annotations?.[objectsAnnotation] !== digests)
      await session.api.patch(Secret, inventory, { metadata }, { fieldManager: writer.manager });
    return undefined;
  } catch (error) {
    const refusals = [
      "KEELSON_API_REFUSED",
      "KEELSON_INVALID_INPUT",
      "KEELSON_OBJECT_FOREIGN",
      "KEELSON_LOCKED",
    ];
    if (KeelsonError.is(error) && refusals.includes(error.code)) return error.message;
    throw error;
  }
}

/** Deletes the record if it has this owner ID. */
export async function deleteOwnerRecord(
  session: Session,
  inventory: Inventory,
  ownerId: string,
): Promise<void> {
  const { parent } = await findOwnerRecord(session, inventory);
  if (parent && recordedOwner(parent)?.id === ownerId) await session.api.deleteByUid(Secret, parent);
}

/** An app of the "objects" engine has an inventory without members, which only records the stack that owns it. */
import { defaultManager, type Inventory, readParent } from "../../../delivery/apply-set.ts";
import { readClusterUid } from "../../../delivery/live-state.ts";
import { removeParent, writeParent } from "../../../delivery/parent.ts";
import type { Session } from "../../../delivery/session.ts";
import { recordedOwner, type StackOwner } from "../../../delivery/stack-owner.ts";
import { KeelsonError } from "../../../errors.ts";
import { hasStatus } from "../../../kube/errors.ts";
import type { KubeObject } from "../../../kube/object.ts";
import { findApp, type FoundApp } from "../../state/app-location.ts";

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
  { inventory, owner }: { readonly inventory: Inventory; readonly owner: StackOwner },
  before: KubeObject | undefined,
): Promise<string | undefined> {
  try {
    const writer = { inventory, manager: defaultManager(inventory), stack: owner };
    await writeParent(session, writer, { record: readParent(inventory, before), before });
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
  if (parent && recordedOwner(parent)?.id === ownerId) await removeParent(session, inventory, parent);
}

import type { Inventory } from "../../delivery/inventory/apply-set.ts";
import { readClusterUid, readParentOf } from "../../delivery/inventory/live-state.ts";
import type { Session } from "../../delivery/api/session.ts";
import { recordedOwner } from "../../delivery/inventory/stack-owner.ts";
import type { RecordedAccess } from "../../fleet/store/stack-records.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { stableJson } from "../../internal/validation/stable-json.ts";

/** Where an app was last applied, as the state records it. The state of an older keelson version has none of this. */
export interface AppLocation {
  /** The credentials that reached the cluster, from `packAccess`. A secret. */
  readonly access: string;
  /** The UID of the cluster's kube-system Namespace. Empty if the credentials may not read it. */
  readonly clusterUid: string;
  /** The owner ID in the app's inventory. Empty if this stack could not write one. */
  readonly ownerId: string;
}

/** What a cluster shows of its identity and of one app. */
export interface FoundApp {
  readonly clusterUid: string;
  /** The app's inventory. */
  readonly parent: KubeObject | undefined;
}

/** Reads a cluster's identity and an app's inventory. */
export async function findApp(session: Session, inventory: Inventory): Promise<FoundApp> {
  const parent = await readParentOf(session, inventory);
  return { parent, clusterUid: await readClusterUid(session) };
}

/** Whether this is the cluster that the state records. Undefined if there is nothing to compare. */
export function isRecordedCluster(
  { clusterUid, ownerId }: Partial<AppLocation>,
  found: FoundApp,
): boolean | undefined {
  // An interrupted run may have deployed the app to a replacement cluster without recording that.
  if (ownerId && recordedOwner(found.parent)?.id === ownerId) return true;
  return clusterUid && found.clusterUid ? clusterUid === found.clusterUid : undefined;
}

/** Credentials as one string. As a secret object, every name and address in them would be masked in messages. */
export function packAccess(access: RecordedAccess): string {
  return stableJson(access);
}

export function unpackAccess(packed: string): RecordedAccess {
  return JSON.parse(packed) as RecordedAccess;
}

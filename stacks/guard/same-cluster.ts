import { findLive, readParentOf } from "../../delivery/inventory/live-state.ts";
import type { Session } from "../../delivery/api/session.ts";
import {
  declaredAccess,
  ignoreUnreachable,
  inventoryOf,
  withClusterSession,
  storedAccess,
} from "./access.ts";
import type { DeclaredApp } from "./program-run.ts";
import type { StoredApp } from "./stored-apps.ts";

/**
 * Finds an app that is stored under another cluster ID but is actually on the declared app's cluster. Names and
 * addresses are not reliable for this, so it compares object UIDs.
 */
export async function findOnSameCluster(
  app: DeclaredApp,
  others: readonly StoredApp[],
): Promise<StoredApp | undefined> {
  const access = others.length === 0 ? undefined : await declaredAccess(app);
  if (access === undefined) return undefined;
  return await withClusterSession(access, async (session) => {
    // The apps of a fleet have the same objects on every cluster.
    const uids = new Map<string, Promise<string | undefined>>();
    const uidOf: UidOf = (key, read) => {
      const uid = uids.get(key) ?? read(session).then((live) => live?.metadata.uid);
      uids.set(key, uid);
      return uid;
    };
    for (const other of others)
      if (await (other.set === undefined ? hasObjectOf : hasSetOf)(app, other, uidOf)) return other;
    return undefined;
  }).catch((error: unknown) => {
    // A set tolerates an unreachable cluster. If it were the same cluster, the old app could not be deleted either.
    if (app.set === undefined) throw error;
    ignoreUnreachable(error);
    return undefined;
  });
}

type UidOf = (
  key: string,
  read: (session: Session) => ReturnType<typeof findLive>,
) => Promise<string | undefined>;

async function hasObjectOf(app: DeclaredApp, other: StoredApp, uidOf: UidOf): Promise<boolean> {
  for (const { key, live } of other.objects.filter((each) => app.wanted.has(each.key))) {
    const uid = await uidOf(key, (session) => findLive(session, live));
    if (uid !== undefined && uid === live.metadata.uid) return true;
  }
  return false;
}

async function hasSetOf(app: DeclaredApp, other: StoredApp, uidOf: UidOf): Promise<boolean> {
  const inventory = inventoryOf(other, app.namespace);
  const read = (session: Session): ReturnType<typeof findLive> => readParentOf(session, inventory);
  const uid = await uidOf(`${inventory.namespace}/${inventory.name}`, read);
  if (uid === undefined) return false;
  const access = await storedAccess(other);
  if (access === undefined) return true;
  // Where the old credentials no longer work, the same inventory on the new cluster is evidence enough.
  return await withClusterSession(access, read).then(
    (parent) => parent?.metadata.uid === uid,
    () => true,
  );
}

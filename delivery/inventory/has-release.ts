import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { Session } from "../api/session.ts";
import { isHook } from "../hooks.ts";
import type { Inventory } from "./apply-set.ts";
import { type Release, resolveRelease } from "./desired.ts";
import { appliedDigest } from "./digest.ts";
import { readSet } from "./live-state.ts";
import { isLeaving } from "./siblings.ts";

/**
 * Whether an apply has put these objects into a set. With `before`, the objects that the set had until then, or none, a part
 * of them is enough.
 */
export async function hasRelease(
  session: Session,
  inventory: Inventory,
  objects: readonly KubeObject[],
  before?: readonly KubeObject[],
): Promise<boolean> {
  const { parent, record, members } = await readSet(session, inventory, { crds: "metadata" });
  if (parent === undefined) return false;
  const resolve = (all: readonly KubeObject[]): Promise<Release> =>
    resolveRelease(session, all, { inventory, namespace: inventory.namespace });
  const release = await resolve(objects);
  const earlier = before === undefined || before.length === 0 ? undefined : await resolve(before);
  // The digest leaves out Helm hooks, so it cannot tell apart releases that differ only in those.
  if (record.release === release.digest) return earlier?.digest !== release.digest;
  // The set has a release that the caller does not know, which may share objects with this one.
  if (before === undefined || (earlier === undefined && record.release !== "")) return false;
  const unchanged = new Set(earlier?.objects.map(({ digest }) => digest));
  return release.objects.some(({ key, digest }) => {
    const member = members.get(key);
    return member !== undefined && !unchanged.has(digest) && appliedDigest(member) === digest;
  });
}

/** Whether an apply has changed or added a member since these objects were applied, as an update does before it is killed. */
export async function hasOtherRelease(
  session: Session,
  inventory: Inventory,
  objects: readonly KubeObject[],
): Promise<boolean> {
  const { members } = await readSet(session, inventory, { crds: "metadata" });
  const release = await resolveRelease(session, objects, { inventory, namespace: inventory.namespace });
  const digests = new Map(release.objects.map(({ key, digest }) => [key, digest]));
  return [...members].some(
    ([key, member]) =>
      !isHook(member) &&
      !isLeaving(member) &&
      member.metadata.deletionTimestamp === undefined &&
      appliedDigest(member) !== digests.get(key),
  );
}

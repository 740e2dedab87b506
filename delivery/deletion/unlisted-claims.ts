// The claims of an app that are no members of its set, and that therefore outlive it.
import { itemsAt, text, valueAt } from "../../internal/kube/model/fields.ts";
import { PersistentVolumeClaim } from "../../internal/kube/model/kinds.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { Session } from "../api/session.ts";
import {
  type Inventory,
  mergeRecords,
  partOfLabel,
  readParent,
  scopeOf,
  setId,
  updateManager,
} from "../inventory/apply-set.ts";
import { detachAnnotation, isKept } from "../../internal/kube/model/retention.ts";
import { ifForbidden } from "../../internal/kube/errors.ts";
import { idOf, keyOf } from "../../internal/kube/model/object-id.ts";
import type { LiveState } from "../inventory/live-state.ts";
import { appliersOf, isAppliedBy } from "../inventory/membership.ts";
import { type SetOwner, writeParent } from "../inventory/parent.ts";
import { isNotTerminating, listKind } from "./data-loss.ts";

/**
 * The claims that a set's StatefulSets have created, and those that an earlier release has dropped and retained. Another
 * app may use one of the latter by now, so it is only ever deleted with its Namespace.
 */
export async function findUnlistedClaims(
  session: Session,
  inventory: Inventory,
  parent: LiveState["parent"],
  members: readonly KubeObject[],
): Promise<readonly KubeObject[]> {
  if (parent === undefined) return [];
  const appliers = appliersOf(inventory, parent);
  const isOwn = (claim: KubeObject): boolean => isAppliedBy(claim, appliers) || isTemplated(claim, members);
  const claims: KubeObject[] = [];
  for (const namespace of readParent(inventory, parent).namespaces) {
    const found = await listKind(session, { group: "", kind: PersistentVolumeClaim.kind, namespace });
    if (found !== "forbidden") claims.push(...found.filter(isUnowned).filter(isOwn));
  }
  return claims;
}

/** Whether a StatefulSet among these objects has created a claim. */
export function isTemplated(claim: KubeObject, objects: readonly KubeObject[]): boolean {
  return objects.some((object) => isClaimOf(object, claim));
}

/** Makes claims members of a set, so that its removal deletes them in their turn, also after an interruption. */
export async function addClaims(
  session: Session,
  owner: SetOwner,
  parent: KubeObject,
  claims: readonly KubeObject[],
): Promise<void> {
  const before = readParent(owner.inventory, parent);
  const record = { ...before, ...mergeRecords(before, scopeOf(owner.inventory, claims.map(idOf))) };
  await writeParent(session, owner, { record, before: parent });
  const labels = { [partOfLabel]: setId(owner.inventory) };
  for (const { metadata } of claims) {
    const patch = { metadata: { uid: metadata.uid, labels } };
    await session.api.patch(PersistentVolumeClaim, metadata, patch, { fieldManager: updateManager });
  }
}

/** Annotates claims that outlive their app, so that the owner of their Namespace does not delete them with it. */
export async function retainClaims({ api, emit }: Session, claims: readonly KubeObject[]): Promise<void> {
  for (const claim of claims.filter((each) => !isKept(each))) {
    const patch = { metadata: { uid: claim.metadata.uid, annotations: detachAnnotation } };
    const result = await api
      .patch(PersistentVolumeClaim, claim.metadata, patch, { fieldManager: updateManager })
      .catch(ifForbidden("forbidden"));
    const message = "RBAC does not permit annotating it, so the owner of its Namespace can delete it";
    if (result === "forbidden") emit({ type: "warning", object: keyOf(claim), message });
  }
}

/** A claim with an owner reference is deleted with that owner. */
function isUnowned(claim: KubeObject): boolean {
  const { labels = {}, ownerReferences = [] } = claim.metadata;
  return isNotTerminating(claim) && !(partOfLabel in labels) && ownerReferences.length === 0;
}

/** The controller names a claim `<template>-<StatefulSet>-<ordinal>`, and gives it the labels of the selector. */
function isClaimOf(member: KubeObject, { metadata }: KubeObject): boolean {
  if (member.kind !== "StatefulSet" || member.metadata.namespace !== metadata.namespace) return false;
  const stem = /^(.+)-\d+$/u.exec(metadata.name)?.[1];
  const selector = Object.entries(valueAt(member, "spec.selector.matchLabels") ?? {});
  return (
    selector.every(([name, value]) => metadata.labels?.[name] === value) &&
    itemsAt(member, "spec.volumeClaimTemplates").some(
      (template) => `${text(template, "metadata.name")}-${member.metadata.name}` === stem,
    )
  );
}

import { ifForbidden } from "../../internal/kube/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { text } from "../../internal/kube/model/fields.ts";
import { Namespace } from "../../internal/kube/model/kinds.ts";
import { isCrd } from "../../internal/kube/model/order-rules.ts";
import { findAllLive } from "../inventory/live-state.ts";
import { groupOf, isCustomResource, keyOf } from "../../internal/kube/model/object-id.ts";
import { Owners } from "./owners.ts";
import { allowsDeletion, isKept } from "../../internal/kube/model/retention.ts";
import type { Session } from "../api/session.ts";

/** Data that is deleted together with an object. */
export interface Loss {
  /** The object that is deleted, such as `Namespace shop`. */
  readonly object: string;
  /** The object that holds the data, such as `PersistentVolumeClaim shop/db`. It may be the deleted object itself. */
  readonly data: string;
  /** `whenDeleted: "Delete"` makes it "given". "missing" requires `allowRemoval`. "retained" data is never deleted. */
  readonly consent: "given" | "missing" | "retained";
  /** The other app that the data belongs to, which makes it "retained". @default - none is known */
  readonly owner?: string;
}

/** Whether the same run deletes an object anyway, so that deleting its CRD or Namespace loses nothing. */
export type IsLeaving = (instance: KubeObject) => boolean;

const claimKind = "PersistentVolumeClaim";

/**
 * Finds the data that would be deleted with these live objects: the PVCs and PersistentVolumes among them, PVCs in
 * their Namespaces, PVCs that they own directly or indirectly, and other apps' custom resources of their CRDs. Anything
 * that RBAC hides counts as data. It only reads.
 */
export async function findLosses(
  session: Session,
  objects: readonly KubeObject[],
  isLeaving: IsLeaving = () => false,
): Promise<readonly Loss[]> {
  const deleted = objects.filter(isNotTerminating);
  const deletion = new Deletion(session, deleted);
  const losses = deleted
    .filter(isVolume)
    .map((volume) => lossOf(volume, volume, consentOf([volume], [volume])));
  const claims = new Map<string, KubeObject>();
  for (const [namespace, suspects] of Map.groupBy(deleted.filter(mayHoldClaims), claimNamespaceOf)) {
    const found = await listKind(session, { group: "", kind: claimKind, namespace });
    if (found === "forbidden") losses.push(...suspects.filter(usuallyHoldsClaims).map(unlistedClaims));
    else for (const claim of found) claims.set(keyOf(claim), claim);
  }
  for (const claim of [...claims.values()].filter(isPersistent))
    losses.push(...(await deletion.ofClaim(claim)));
  for (const crd of deleted.filter(isCrd)) losses.push(...(await deletion.ofCrd(crd, isLeaving)));
  return losses;
}

/** Like `findLosses`, for objects that have not been read from the cluster yet. */
export async function findLossesOf(
  session: Session,
  objects: readonly KubeObject[],
): Promise<readonly Loss[]> {
  return findLosses(session, await findAllLive(session, objects));
}

/** Follows the cascading deletion of a group of objects. */
class Deletion {
  readonly #session: Session;
  readonly #owners: Owners;
  readonly #deleted: ReadonlyMap<string, KubeObject>;
  /** The CRDs among them, by the group and kind that they define. */
  readonly #crds: ReadonlyMap<string, KubeObject>;
  /** Whether one of them can own a Namespace. */
  readonly #reachesNamespaces: boolean;

  constructor(session: Session, deleted: readonly KubeObject[]) {
    this.#session = session;
    this.#owners = new Owners(session, deleted);
    this.#deleted = new Map(deleted.map((object) => [keyOf(object), object]));
    this.#crds = new Map(
      deleted.filter(isCrd).map((crd) => [`${text(crd, "spec.group")}/${text(crd, "spec.names.kind")}`, crd]),
    );
    this.#reachesNamespaces = deleted.some(
      (object) => mayHoldClaims(object) && claimNamespaceOf(object) === undefined,
    );
  }

  async ofClaim(claim: KubeObject): Promise<readonly Loss[]> {
    const chain = [claim, ...(await this.#owners.of(claim))];
    const causes = this.#causesOf([...chain, ...(await this.#namespaceOf(claim))]);
    const consent = consentOf([claim, ...chain.filter((each) => !this.#isDeleted(each))], [claim, ...causes]);
    return causes
      .filter((cause) => keyOf(cause) !== keyOf(claim))
      .map((cause) => lossOf(cause, claim, consent));
  }

  async ofCrd(crd: KubeObject, isLeaving: IsLeaving): Promise<readonly Loss[]> {
    const group = text(crd, "spec.group");
    const kind = text(crd, "spec.names.kind");
    const instances = await listKind(this.#session, { group, kind, namespace: undefined });
    if (instances === "forbidden") return [unlisted(crd, kind)];
    const losses: Loss[] = [];
    for (const instance of instances.filter(isNotTerminating)) {
      const chain = [instance, ...(await this.#owners.of(instance))];
      if (chain.some((each) => this.#isDeleted(each) || isLeaving(each))) continue;
      losses.push(lossOfContent(crd, instance));
    }
    return losses;
  }

  /** The Namespace of a claim, and its owners if they can matter. */
  async #namespaceOf({ metadata: { namespace: name = "" } }: KubeObject): Promise<readonly KubeObject[]> {
    const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name } };
    if (!this.#reachesNamespaces) return [namespace];
    const live = await this.#session.api.get(Namespace, name).catch(ifForbidden("forbidden"));
    return typeof live === "object" ? [namespace, ...(await this.#owners.of(live))] : [namespace];
  }

  /** The deleted objects that are in this ownership chain, or are the CRD of an object in it. */
  #causesOf(chain: readonly KubeObject[]): readonly KubeObject[] {
    const causes = chain.flatMap((object) => [
      this.#deleted.get(keyOf(object)),
      this.#crds.get(`${groupOf(object.apiVersion)}/${object.kind}`),
    ]);
    return [...new Set(causes)].filter((cause) => cause !== undefined);
  }

  #isDeleted(object: KubeObject): boolean {
    return this.#deleted.has(keyOf(object));
  }
}

function consentOf(mayRetain: readonly KubeObject[], mayAllow: readonly KubeObject[]): Loss["consent"] {
  if (mayRetain.some((object) => isKept(object))) return "retained";
  return mayAllow.some(allowsDeletion) ? "given" : "missing";
}

function lossOf(object: KubeObject, data: KubeObject, consent: Loss["consent"]): Loss {
  return { object: keyOf(object), data: keyOf(data), consent };
}

/** The loss of an object in a Namespace or of a CRD. */
export function lossOfContent(container: KubeObject, content: KubeObject): Loss {
  return lossOf(container, content, consentOf([content], [content, container]));
}

function unlistedClaims(object: KubeObject): Loss {
  return unlisted(object, claimKind);
}

/** The loss that is assumed where RBAC hides a kind. */
export function unlisted(object: KubeObject, kind: string): Loss {
  const data = `any ${kind} that it holds (RBAC does not permit listing them)`;
  return { object: keyOf(object), data, consent: consentOf([], [object]) };
}

/** Lists the objects of a kind, which the cluster need not serve. */
export async function listKind(
  session: Session,
  { group, kind, namespace }: { group: string; kind: string; namespace: string | undefined },
): Promise<readonly KubeObject[] | "forbidden"> {
  const resource = await session.paths.findPreferred(group, kind, session.signal);
  return resource === undefined
    ? []
    : session.api.list(resource, { namespace }).catch(ifForbidden("forbidden"));
}

/** The namespace in which an object can own PVCs; undefined for all namespaces. */
function claimNamespaceOf(object: KubeObject): string | undefined {
  return isCore(object, "Namespace") ? object.metadata.name : object.metadata.namespace;
}

function mayHoldClaims(object: KubeObject): boolean {
  return object.metadata.namespace === undefined ? usuallyHoldsClaims(object) : !isVolume(object);
}

function usuallyHoldsClaims(object: KubeObject): boolean {
  return (
    isCustomResource(object) || isCrd(object) || isCore(object, "Namespace") || object.kind === "StatefulSet"
  );
}

/** The PVC of a generic ephemeral volume belongs to its pod, and is deleted whenever the pod is replaced. */
function isPersistent(claim: KubeObject): boolean {
  const { ownerReferences = [] } = claim.metadata;
  return (
    isNotTerminating(claim) && !ownerReferences.some(({ kind, controller }) => kind === "Pod" && controller)
  );
}

export function isNotTerminating({ metadata }: KubeObject): boolean {
  return metadata.deletionTimestamp === undefined;
}

function isVolume(object: KubeObject): boolean {
  return isCore(object, claimKind) || isCore(object, "PersistentVolume");
}

function isCore(object: KubeObject, kind: string): boolean {
  return object.apiVersion === "v1" && object.kind === kind;
}

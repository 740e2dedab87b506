import type { KubeObject } from "../../internal/kube/model/object.ts";
import { helmReleaseIdOf, helmReleaseOf } from "../hooks.ts";
import { idLabel, partOfLabel } from "../inventory/apply-set.ts";
import { listsObject } from "../inventory/listed-objects.ts";
import { recordedOwner } from "../inventory/stack-owner.ts";

/** Recognizes the objects of every app on a cluster but the one that is deleting something. */
export class OtherApps {
  /** The inventories of those that keelson deploys, with either engine. */
  readonly inventories: readonly KubeObject[];
  readonly #ownSet: string | undefined;
  readonly #ownReleases: ReadonlySet<string>;

  /** Without `ownSet`, the app's own inventory is the one that lists a deleted object. */
  constructor(
    inventories: readonly KubeObject[],
    deleted: readonly KubeObject[],
    ownSet: string | undefined,
  ) {
    this.inventories = inventories.filter((inventory) =>
      ownSet === undefined
        ? !deleted.some((object) => lists(inventory, object))
        : inventory.metadata.labels?.[idLabel] !== ownSet,
    );
    this.#ownSet = ownSet;
    this.#ownReleases = new Set(deleted.map(helmReleaseIdOf));
  }

  /** The other app that an object belongs to, for messages. Undefined if none is known. */
  ownerOf(object: KubeObject): string | undefined {
    const set = object.metadata.labels?.[partOfLabel];
    const inventory = this.inventories.find(
      (each) => each === object || each.metadata.labels?.[idLabel] === set || lists(each, object),
    );
    if (inventory !== undefined) return describeApp(inventory);
    if (set === undefined) return this.#toolOf(object);
    return set === this.#ownSet ? undefined : "another app";
  }

  #toolOf(object: KubeObject): string | undefined {
    const { labels = {}, annotations = {} } = object.metadata;
    if ("kustomize.toolkit.fluxcd.io/name" in labels) return "Flux";
    if ("argocd.argoproj.io/tracking-id" in annotations) return "Argo CD";
    const isOther = helmReleaseOf(object) !== "" && !this.#ownReleases.has(helmReleaseIdOf(object));
    return isOther ? `Helm release "${helmReleaseOf(object)}"` : undefined;
  }
}

/** An inventory lists a cluster-scoped object with the namespace of its chart. */
function lists(inventory: KubeObject, object: KubeObject): boolean {
  const metadata = { namespace: inventory.metadata.namespace ?? "", ...object.metadata };
  return listsObject(inventory, object) || listsObject(inventory, { ...object, metadata });
}

function describeApp(inventory: KubeObject): string {
  const { name, namespace = "" } = inventory.metadata;
  const stack = recordedOwner(inventory)?.stack;
  return `app "${namespace}/${name}"${stack === undefined ? "" : ` of stack "${stack}"`}`;
}

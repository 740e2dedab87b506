import { ifForbidden } from "../../internal/kube/errors.ts";
import type { KubeObject, OwnerReference } from "../../internal/kube/model/object.ts";
import { findLive } from "../inventory/live-state.ts";
import type { Session } from "../api/session.ts";

/** Follows owner references upwards, as the garbage collector follows them downwards. Each owner is read once. */
export class Owners {
  readonly #session: Session;
  readonly #known = new Map<string, Promise<KubeObject | undefined>>();

  /** `known` objects need not be read again. */
  constructor(session: Session, known: readonly KubeObject[]) {
    this.#session = session;
    for (const object of known) this.#known.set(object.metadata.uid ?? "", Promise.resolve(object));
  }

  /** The direct and indirect owners of an object. A chain ends at an owner that no longer exists or that RBAC hides. */
  async of(object: KubeObject): Promise<readonly KubeObject[]> {
    const found = new Set([object]);
    // Iterating a Set also visits entries that are added on the way, each once, so cyclic references terminate.
    for (const { metadata } of found) {
      for (const reference of metadata.ownerReferences ?? []) {
        const owner = await this.#read(reference, metadata.namespace);
        if (owner !== undefined) found.add(owner);
      }
    }
    return [...found].slice(1);
  }

  #read(
    { apiVersion, kind, name, uid }: OwnerReference,
    namespace?: string,
  ): Promise<KubeObject | undefined> {
    const metadata = { name, ...(namespace !== undefined && { namespace }) };
    const owner =
      this.#known.get(uid) ??
      findLive(this.#session, { apiVersion, kind, metadata }).then(
        (live) => (live?.metadata.uid === uid ? live : undefined),
        ifForbidden(undefined),
      );
    this.#known.set(uid, owner);
    return owner;
  }
}

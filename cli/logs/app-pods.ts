import type { Session } from "../../delivery/api/session.ts";
import { findLive, readSet } from "../../delivery/inventory/live-state.ts";
import { ifForbidden } from "../../internal/kube/errors.ts";
import { valueAt } from "../../internal/kube/model/fields.ts";
import { Pod } from "../../internal/kube/model/kinds.ts";
import { selects } from "../../internal/kube/model/label-selector.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import type { RecordedApp } from "../doctor/recorded.ts";

/** Ends a chain of owners that is circular. */
const mostOwners = 8;

/** Finds the pods that an app's objects own, through any controllers: those of a Deployment, a CronJob or an operator. */
export class AppPods {
  readonly #session: Session;
  readonly #app: Pick<RecordedApp, "inventory" | "objects">;
  #members: readonly KubeObject[] = [];
  /** Whether each pod of the last list is the app's, by UID. */
  #isOwn = new Map<string | undefined, boolean>();

  constructor(session: Session, app: Pick<RecordedApp, "inventory" | "objects">) {
    this.#session = session;
    this.#app = app;
  }

  /** The pods that exist now. */
  async list(): Promise<readonly Pod[]> {
    const isFirst = this.#members.length === 0;
    if (isFirst) await this.#readMembers();
    const namespaces = new Set(this.#members.flatMap(({ metadata }) => metadata.namespace ?? []));
    const pods = (await Promise.all([...namespaces].map((namespace) => this.#podsIn(namespace)))).flat();
    // A release may have added the workload of a new pod.
    if (!isFirst && pods.some(({ metadata }) => !this.#isOwn.has(metadata.uid))) await this.#readMembers();
    const owners = new Map<string, Promise<boolean>>();
    const verdicts = pods.map(async (pod) => {
      const { uid } = pod.metadata;
      return [uid, this.#isOwn.get(uid) ?? (await this.#owns(pod, owners))] as const;
    });
    this.#isOwn = new Map(await Promise.all(verdicts));
    return pods.filter(({ metadata }) => this.#isOwn.get(metadata.uid));
  }

  /** A chart may put a RoleBinding into a namespace whose pods the user may not list. */
  #podsIn(namespace: string): Promise<readonly Pod[]> {
    const pods = this.#session.api.list(Pod, { namespace });
    const isHome = (this.#app.inventory?.namespace ?? namespace) === namespace;
    return isHome ? pods : pods.catch(ifForbidden([]));
  }

  async #readMembers(): Promise<void> {
    const { inventory, objects } = this.#app;
    this.#members = inventory
      ? [...(await readSet(this.#session, inventory, { crds: "metadata" })).members.values()]
      : objects;
    this.#session.addSecrets(this.#members);
  }

  /** Without the RBAC permission to read an owner, the selectors decide. */
  async #owns(pod: Pod, owners: Map<string, Promise<boolean>>): Promise<boolean> {
    const isSelected = this.#members.some(
      (each) =>
        each.metadata.namespace === pod.metadata.namespace &&
        valueAt(each, "spec.selector.matchLabels") !== undefined &&
        selects(valueAt(each, "spec.selector"), pod.metadata.labels),
    );
    return this.#isMember(pod) || this.#hasOwnOwner(pod, owners, mostOwners).catch(ifForbidden(isSelected));
  }

  #isMember(object: KubeObject): boolean {
    const key = keyOf(object);
    return this.#members.some((member) => keyOf(member) === key);
  }

  async #hasOwnOwner(
    { metadata }: KubeObject,
    owners: Map<string, Promise<boolean>>,
    depth: number,
  ): Promise<boolean> {
    for (const { apiVersion, kind, name, uid } of depth === 0 ? [] : (metadata.ownerReferences ?? [])) {
      const owner = { apiVersion, kind, metadata: { name, namespace: metadata.namespace ?? "" } };
      if (this.#isMember(owner)) return true;
      // With the depth in the key, an owner in a circle never waits for itself.
      const key = `${depth} ${uid}`;
      if (!owners.has(key)) {
        const read = findLive(this.#session, owner);
        owners.set(
          key,
          read.then(
            (live) =>
              live !== undefined && (this.#isMember(live) || this.#hasOwnOwner(live, owners, depth - 1)),
          ),
        );
      }
      if ((await owners.get(key)) === true) return true;
    }
    return false;
  }
}

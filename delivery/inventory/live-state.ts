import { KeelsonError } from "../../internal/errors.ts";
import { KubeApi, type ObjectRef } from "../../internal/kube/api.ts";
import { hasStatus } from "../../internal/kube/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { HorizontalPodAutoscaler, type Kind, Namespace, Secret } from "../../internal/kube/model/kinds.ts";
import { parallel } from "../../internal/waiting/parallel.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import { type Inventory, readParent, type SetRecord } from "./apply-set.ts";
import { valueAt } from "../../internal/kube/model/fields.ts";
import { isAutoscaler } from "../../internal/kube/model/autoscaling.ts";
import { listMembers, type MemberScope } from "./members.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { type Session, signalOf } from "../api/session.ts";
import type { DesiredObject } from "./desired.ts";

/** A cluster that accepts connections counts as unreachable if its first response takes longer than this. */
const firstResponseMs = 5000;
/** About this many reads of single objects cost as much as one page of a list. */
const readsPerPage = 20;

/** The live state of a set, and of the objects that it should contain. */
export interface LiveState {
  readonly parent: KubeObject | undefined;
  readonly record: SetRecord;
  /** The members of the set, by their identity. */
  readonly members: ReadonlyMap<string, KubeObject>;
  /** Desired objects that exist but are not members, or were listed in another API version. */
  readonly others: ReadonlyMap<string, KubeObject>;
  /** The HorizontalPodAutoscalers that exist after the release, including those of others. */
  readonly autoscalers: readonly KubeObject[];
}

/** Reads the parent of a set; undefined if there is none. */
export async function readParentOf(session: Session, inventory: Inventory): Promise<KubeObject | undefined> {
  return findObject(session, Secret, inventory, firstResponseMs);
}

/**
 * The identity of a cluster: the UID of its kube-system Namespace, which survives a restore, a CA rotation and a new
 * address. Empty if the credentials may not read it.
 */
export async function readClusterUid(session: Session): Promise<string> {
  try {
    const namespace = await findObject(session, Namespace, "kube-system", firstResponseMs);
    return namespace?.metadata.uid ?? "";
  } catch (error) {
    if (hasStatus(error, 403)) return "";
    throw error;
  }
}

/** Reads the parent of a set and all its members. Throws rather than return an incomplete list. */
export async function readSet(
  session: Session,
  inventory: Inventory,
  options: Pick<MemberScope, "crds"> = {},
): Promise<Pick<LiveState, "parent" | "record" | "members">> {
  const parent = await readParentOf(session, inventory);
  const record = readParent(inventory, parent);
  return { parent, record, members: await listMembers(session, inventory, { record, parent, ...options }) };
}

interface LiveStateRequest {
  readonly inventory: Inventory;
  readonly parent: KubeObject | undefined;
  readonly wanted: readonly DesiredObject[];
  /** @default - they are listed */
  readonly members?: LiveState["members"];
}

/** Reads everything that is needed to plan the apply of these objects. */
export async function readLiveState(
  session: Session,
  { inventory, parent, wanted, members: known }: LiveStateRequest,
): Promise<LiveState> {
  const record = readParent(inventory, parent);
  const objects = wanted.map(({ object }) => object);
  const members = known ?? (await listMembers(session, inventory, { record, parent, wanted: objects }));
  // Each kind is listed in one API version. Objects that are declared in another version are read individually.
  const unknown = wanted.filter(({ key, object }) => members.get(key)?.apiVersion !== object.apiVersion);
  const [others, scalers] = await Promise.all([readOthers(session, unknown), readScalers(session, wanted)]);
  // The set's own live autoscalers are skipped: this release either removes them or has them among its objects.
  const foreign = scalers.filter((scaler) => !members.has(keyOf(scaler)));
  return { parent, record, members, others, autoscalers: [...foreign, ...objects.filter(isAutoscaler)] };
}

/** Reads one live object; undefined if it does not exist or its kind is not served. */
export async function findLive(session: Session, object: KubeObject): Promise<KubeObject | undefined> {
  const resource = await session.paths.find(object.apiVersion, object.kind, session.signal);
  if (resource === undefined) return undefined;
  return findObject(session, resource, object.metadata);
}

/** Reads those of these objects that exist. */
export async function findAllLive(
  session: Session,
  objects: readonly KubeObject[],
): Promise<readonly KubeObject[]> {
  const options = {
    what: `read objects from cluster "${session.cluster}"`,
    where: keyOf,
    limit: session.limit,
    ...signalOf(session),
  };
  const candidates = await withoutAbsent(session, objects);
  const found = await parallel(candidates, options, (object) => findLive(session, object));
  return found.filter((live) => live !== undefined);
}

/** A response that is not from an API server, such as a login page, is an error that is not retried. */
async function findObject(
  { client, cluster, signal }: Session,
  kind: Kind,
  ref: ObjectRef,
  timeoutMs?: number,
): Promise<KubeObject | undefined> {
  const found = await new KubeApi(client, signal, timeoutMs).get(kind, ref);
  if (found === undefined || isRecord(valueAt(found, "metadata"))) return found;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot read ${kind.kind} "${typeof ref === "string" ? ref : ref.name}" on cluster "${cluster}": the response did not come from a Kubernetes API server`,
    {
      fix: "Check that the server URL in the kubeconfig works with kubectl, and that no proxy or login page intercepts it",
    },
  );
}

async function readOthers(
  session: Session,
  wanted: readonly DesiredObject[],
): Promise<ReadonlyMap<string, KubeObject>> {
  const found = await findAllLive(
    session,
    wanted.map(({ object }) => object),
  );
  return new Map(found.map((live) => [keyOf(live), live]));
}

/** In a first release few objects exist yet, and one list shows that in place of a request for each. */
async function withoutAbsent(
  session: Session,
  objects: readonly KubeObject[],
): Promise<readonly KubeObject[]> {
  const collectionOf = ({ apiVersion, kind, metadata }: KubeObject): string =>
    `${apiVersion} ${kind} ${metadata.namespace ?? ""}`;
  const existing = new Map<string, ReadonlySet<string> | undefined>();
  for (const [collection, group] of Map.groupBy(objects, collectionOf)) {
    const maxPages = Math.floor(group.length / readsPerPage);
    if (group[0] === undefined || maxPages === 0) continue;
    const { apiVersion, kind, metadata } = group[0];
    const resource = await session.paths.find(apiVersion, kind, session.signal);
    if (resource === undefined) continue;
    const namespace = metadata.namespace ?? "default";
    existing.set(collection, await listNames(session, resource, namespace, maxPages));
  }
  return objects.filter((object) => existing.get(collectionOf(object))?.has(object.metadata.name) ?? true);
}

/** Undefined if the list has more than `maxPages` pages or is not available, as when RBAC allows `get` but not `list`. */
async function listNames(
  { api }: Session,
  kind: Kind,
  namespace: string,
  maxPages: number,
): Promise<ReadonlySet<string> | undefined> {
  const pages: (readonly string[])[] = [];
  try {
    for await (const { items, isLast } of api.pages(kind, { namespace, metadataOnly: true })) {
      pages.push(items.map(({ metadata }) => metadata.name));
      if (pages.length >= maxPages && !isLast) return undefined;
    }
  } catch (error) {
    // Forbidden, not found, method not allowed, and an expired continue token.
    if ([403, 404, 405, 410].some((status) => hasStatus(error, status))) return undefined;
    throw error;
  }
  return new Set(pages.flat());
}

/** The HorizontalPodAutoscalers in the namespaces of objects that set `spec.replicas`. */
async function readScalers(
  session: Session,
  wanted: readonly DesiredObject[],
): Promise<readonly KubeObject[]> {
  const scalable = wanted.filter(({ object }) => valueAt(object, "spec.replicas") !== undefined);
  const namespaces = new Set(scalable.flatMap(({ object: { metadata } }) => metadata.namespace ?? []));
  const lists = await parallel(
    [...namespaces],
    {
      what: `list the HorizontalPodAutoscalers of cluster "${session.cluster}"`,
      where: (name) => name,
      limit: session.limit,
      ...signalOf(session),
    },
    (namespace) =>
      session.api.list(HorizontalPodAutoscaler, { namespace }).catch((error: unknown) => {
        // The cluster does not serve this kind.
        if (hasStatus(error, 404)) return [];
        throw error;
      }),
  );
  return lists.flat();
}

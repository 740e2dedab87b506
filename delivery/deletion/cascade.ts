// Deleting a Namespace or a CRD deletes everything in it, whoever created that.
import { ifForbidden } from "../../internal/kube/errors.ts";
import { text } from "../../internal/kube/model/fields.ts";
import { Secret } from "../../internal/kube/model/kinds.ts";
import { keyOf, kindOf, parseGroupKind } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { isCrd } from "../../internal/kube/model/order-rules.ts";
import type { Session } from "../api/session.ts";
import { idLabel, kindsIn } from "../inventory/apply-set.ts";
import { hasController } from "../inventory/membership.ts";
import {
  findLosses,
  type IsLeaving,
  isNotTerminating,
  listKind,
  type Loss,
  lossOfContent,
  unlisted,
} from "./data-loss.ts";
import { OtherApps } from "./other-apps.ts";
import { Owners } from "./owners.ts";

export interface CascadeOptions {
  /** The ID of the set that deletes the objects. @default - an app of the "objects" engine deletes them */
  readonly set?: string | undefined;
  readonly isLeaving?: IsLeaving | undefined;
}

/** What shows that an app without an inventory runs in a Namespace. Controllers leave many other kinds behind. */
const workloadKinds = ["Deployment.apps", "StatefulSet.apps", "DaemonSet.apps", "CronJob.batch"];

/**
 * Finds what would be deleted with these live objects: data, and what others have in their Namespaces and CRDs. No
 * consent covers the objects of another app. Both engines use this check for every deletion. It only reads.
 */
export async function findCascade(
  session: Session,
  objects: readonly KubeObject[],
  { set, isLeaving = () => false }: CascadeOptions,
): Promise<readonly Loss[]> {
  const losses = [...(await findLosses(session, objects, isLeaving))];
  const containers = objects.filter(isContainer).filter(isNotTerminating);
  if (containers.length === 0) return losses;
  const inventories = await listInventories(session, containers);
  const deleted = new Set(objects.map(keyOf));
  const search: Search = {
    session,
    apps: new OtherApps(inventories, objects, set),
    owners: new Owners(session, objects),
    remains: (object) => isNotTerminating(object) && !deleted.has(keyOf(object)) && !isLeaving(object),
  };
  for (const container of containers)
    losses.push(...(await (isCrd(container) ? inCrd : inNamespace)(container, search)));
  // Another app's data was found twice, the second time with its owner.
  return [...new Map(losses.map((loss) => [`${loss.object} ${loss.data}`, loss])).values()];
}

/** Whether an object is a Namespace or a CRD. */
export function isContainer(object: KubeObject): boolean {
  return kindOf(object) === "Namespace" || isCrd(object);
}

interface Search {
  readonly session: Session;
  readonly apps: OtherApps;
  readonly owners: Owners;
  /** Whether only the cascade would delete an object. */
  readonly remains: (object: KubeObject) => boolean;
}

async function inCrd(crd: KubeObject, search: Search): Promise<readonly Loss[]> {
  const kind = { group: text(crd, "spec.group"), kind: text(crd, "spec.names.kind") };
  const instances = await listKind(search.session, { ...kind, namespace: undefined });
  // `findLosses` has reported the instances that RBAC hides, and those without a known owner.
  return instances === "forbidden" ? [] : ofOtherApps(crd, instances, search);
}

async function inNamespace(container: KubeObject, search: Search): Promise<readonly Loss[]> {
  const { session, apps, owners, remains } = search;
  const namespace = container.metadata.name;
  const residents = apps.inventories.filter(({ metadata }) => metadata.namespace === namespace);
  const visitors = apps.inventories.flatMap((each) => kindsIn(each, namespace));
  const losses: Loss[] = [];
  for (const kind of new Set([...workloadKinds, ...visitors])) {
    const found = await listKind(session, { ...parseGroupKind(kind), namespace });
    if (found === "forbidden") {
      losses.push(unlisted(container, kind));
      continue;
    }
    for (const workload of workloadKinds.includes(kind) ? found.filter(remains) : [])
      if ((await owners.of(workload)).every(remains)) losses.push(lossOfContent(container, workload));
    // A set also records its cluster-scoped kinds.
    const inside = found.filter(({ metadata }) => metadata.namespace === namespace);
    losses.push(...ofOtherApps(container, inside, search));
  }
  return [...losses, ...ofOtherApps(container, residents, search)];
}

function ofOtherApps(
  container: KubeObject,
  contents: readonly KubeObject[],
  { apps, remains }: Search,
): readonly Loss[] {
  // Controllers copy labels and annotations to the objects that they create.
  return contents
    .filter((object) => remains(object) && !hasController(object))
    .flatMap((object): readonly Loss[] => {
      const owner = apps.ownerOf(object);
      return owner === undefined ? [] : [{ ...lossOfContent(container, object), consent: "retained", owner }];
    });
}

/** The inventories in the whole cluster, or else those in the deleted Namespaces, as far as RBAC permits. */
async function listInventories(
  { api }: Session,
  containers: readonly KubeObject[],
): Promise<readonly KubeObject[]> {
  const list = (namespace?: string): Promise<readonly KubeObject[] | "forbidden"> =>
    api.list(Secret, { namespace, labels: idLabel, metadataOnly: true }).catch(ifForbidden("forbidden"));
  const all = await list();
  if (all !== "forbidden") return all;
  const namespaces = containers.filter((each) => !isCrd(each));
  const found = await Promise.all(namespaces.map(({ metadata }) => list(metadata.name)));
  return found.filter((each) => each !== "forbidden").flat();
}

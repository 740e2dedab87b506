import * as pulumi from "@pulumi/pulumi";
import { dropManagers } from "../../../delivery/field-managers.ts";
import { helmReleaseOf, isHook } from "../../../delivery/hooks.ts";
import { isKept } from "../../../delivery/retention.ts";
import { deleteHook } from "../../../delivery/run-hooks.ts";
import type { Session } from "../../../delivery/session.ts";
import type { KubeObject } from "../../../kube/object.ts";
import { formerManagers } from "../../../kube/pulumi-managers.ts";
import type { KubernetesObject } from "../../objects/kubernetes-object.ts";
import { findLive } from "../../../delivery/live-state.ts";
import type { Cluster } from "../../cluster/cluster.ts";
import { providerKubeconfig } from "../../cluster/kubernetes-provider.ts";
import { ignoreUnreachable, withClusterSession } from "../../guard/access.ts";
import type { OrderedObject } from "../../objects/order.ts";
import { promiseOf } from "../../sdk/promise-of.ts";

/** Reads objects from a cluster. A result is undefined if the object, or in a preview the cluster, does not exist. */
export function readLive(
  cluster: Cluster,
  objects: readonly OrderedObject[],
): Promise<readonly (object | undefined)[]> {
  return forEachLive(cluster, objects, (_, live) => Promise.resolve(live));
}

/** Deletes those of these hooks that are in a cluster, and waits until they are gone. A preview deletes nothing. */
export async function deleteHooks(cluster: Cluster, hooks: readonly OrderedObject[]): Promise<void> {
  await forEachLive(cluster, pulumi.runtime.isDryRun() ? [] : hooks, async (session, live) => {
    if (isHook(live) && !isKept(live)) await deleteHook(session, live, { timeoutMs: 600_000 });
  });
}

/**
 * Removes the field manager of Helm, or of an earlier resource that retained the object, once Pulumi has applied it.
 * Otherwise both own its fields, and Pulumi can neither change nor remove them.
 */
export function takeOverFields(cluster: Cluster, object: OrderedObject, resource: KubernetesObject): void {
  const isFromChart = helmReleaseOf(object) !== "";
  if (pulumi.runtime.isDryRun() || !(isFromChart || isKept(object))) return;
  const takeOver = async ([metadata, own]: readonly [unknown, string | undefined]): Promise<void> => {
    const { managedFields = [] } = (metadata ?? {}) as Partial<KubeObject["metadata"]>;
    const hasHelm = isFromChart && managedFields.some(({ manager }) => manager === "helm");
    const former = [
      ...(hasHelm ? ["helm"] : []),
      ...(isKept(object) ? formerManagers(managedFields, own ?? "") : []),
    ];
    if (former.length === 0) return;
    // The state lists those managers until the object is next updated or refreshed, so this may be a repetition.
    await forEachLive(cluster, [object], (session, live) => dropManagers(session, live, former)).catch(
      ignoreUnreachable,
    );
  };
  // Pulumi itself reports a resource that fails.
  void Promise.all([promiseOf(resource.metadata), promiseOf(resource.__fieldManager)]).then(
    takeOver,
    () => undefined,
  );
}

async function forEachLive<Result>(
  cluster: Cluster,
  objects: readonly OrderedObject[],
  work: (session: Session, live: KubeObject) => Promise<Result>,
): Promise<readonly (Result | undefined)[]> {
  const kubeconfig = objects.length === 0 ? undefined : await promiseOf(providerKubeconfig(cluster));
  // Unit tests of programs pass a placeholder word, and never contact the cluster.
  if (kubeconfig === undefined || /^[\w-]+$/u.test(kubeconfig)) return [];
  return await withClusterSession({ name: cluster.name, kubeconfig }, (session) =>
    Promise.all(
      objects.map(async ({ apiVersion, kind, metadata }) => {
        const live = await findLive(session, { apiVersion, kind, metadata });
        return live && (await work(session, live));
      }),
    ),
  );
}

import * as pulumi from "@pulumi/pulumi";
import { dropManagers } from "../../../../delivery/field-ownership/field-managers.ts";
import { helmReleaseOf } from "../../../../delivery/hooks.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";
import { formerManagers } from "../../../../internal/kube/pulumi-managers.ts";
import type { Cluster } from "../../../cluster/cluster.ts";
import { ignoreUnreachable } from "../../../guard/access.ts";
import { forEachLive } from "../../../guard/for-each-live.ts";
import type { KubernetesObject } from "../../../rendering/kubernetes-object.ts";
import { promiseOf } from "../../../pulumi-internals/promise-of.ts";
import { fieldManagerOutput } from "../../../pulumi-internals/kubernetes-state.ts";

/**
 * Removes the field manager of Helm, of an earlier resource that retained the object, or of a killed run that created it,
 * once Pulumi has applied it. Otherwise both own its fields, and Pulumi can neither change nor remove them.
 */
export function takeOverFields(cluster: Cluster, object: KubeObject, resource: KubernetesObject): void {
  const isFromChart = helmReleaseOf(object) !== "";
  if (pulumi.runtime.isDryRun()) return;
  const takeOver = async ([metadata, own]: readonly [unknown, string | undefined]): Promise<void> => {
    const { managedFields = [] } = (metadata ?? {}) as Partial<KubeObject["metadata"]>;
    const hasHelm = isFromChart && managedFields.some(({ manager }) => manager === "helm");
    const former = [...(hasHelm ? ["helm"] : []), ...formerManagers(managedFields, own ?? "")];
    if (former.length === 0) return;
    // The state lists those managers until the object is next updated or refreshed, so this may be a repetition.
    await forEachLive(cluster, [object], (session, live) => dropManagers(session, live, former)).catch(
      ignoreUnreachable,
    );
  };
  // Pulumi itself reports a resource that fails.
  void Promise.all([promiseOf(resource.metadata), promiseOf(resource[fieldManagerOutput])]).then(
    takeOver,
    () => undefined,
  );
}

import type { KubeObject } from "../../internal/kube/model/object.ts";
import { text } from "../../internal/kube/model/fields.ts";
import { findLive } from "../inventory/live-state.ts";
import { groupOf } from "../../internal/kube/model/object-id.ts";
import type { Session } from "../api/session.ts";

/**
 * Names the kinds and namespaces that these objects need, but that neither the cluster nor the objects themselves
 * provide. `namespace` is that of objects which name none.
 */
export async function missingPrerequisites(
  session: Session,
  objects: readonly KubeObject[],
  namespace: string,
): Promise<readonly string[]> {
  const provided = new Set(objects.flatMap(providedBy));
  const missing = new Set<string>();
  const namespaces = new Set([namespace]);
  for (const { apiVersion, kind, metadata } of objects) {
    const name = `the kind ${kind} of ${apiVersion}`;
    if (missing.has(name) || provided.has(`${groupOf(apiVersion)}/${kind}`)) continue;
    const served = await session.paths.find(apiVersion, kind, session.signal);
    if (served?.namespaced === true) namespaces.add(metadata.namespace ?? namespace);
    // No CRD can add a kind to a group without a dot, such as "apps".
    else if (served === undefined && groupOf(apiVersion).includes(".")) missing.add(name);
  }
  for (const name of namespaces) {
    if (provided.has(name)) continue;
    const live = await findLive(session, { apiVersion: "v1", kind: "Namespace", metadata: { name } });
    if (live === undefined) missing.add(`the namespace "${name}"`);
  }
  return [...missing];
}

function providedBy(object: KubeObject): readonly string[] {
  if (object.kind === "Namespace") return [object.metadata.name];
  const isCrd = object.kind === "CustomResourceDefinition";
  return isCrd ? [`${text(object, "spec.group")}/${text(object, "spec.names.kind")}`] : [];
}

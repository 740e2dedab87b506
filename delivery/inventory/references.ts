import type { KubeObject } from "../../internal/kube/model/object.ts";
import { idText, keyOf } from "../../internal/kube/model/object-id.ts";
import { dependenciesOf, dependsOnAnnotation } from "../../internal/kube/model/order.ts";

/**
 * Corrects the depends-on annotations of objects that are in their final namespaces. cdk8s gives cluster-scoped objects
 * a namespace too, and only the cluster knows the scope of every kind. References to `omitted` objects are dropped.
 */
export function resolveReferences(
  objects: readonly KubeObject[],
  omitted: readonly KubeObject[],
): readonly KubeObject[] {
  const keys = new Set(objects.map(keyOf));
  const dropped = new Set(omitted.map(keyOf));
  const resolve = (reference: string, key: string): readonly string[] => {
    if (keys.has(key)) return [reference];
    const [group = "", , , kind = "", name = ""] = reference.split("/");
    if (keys.has(idText({ group, kind, name }))) return [`${group}/${kind}/${name}`];
    return dropped.has(key) ? [] : [reference];
  };
  return objects.map((object) => {
    const needed = dependenciesOf(object);
    if (needed.every((key) => keys.has(key))) return object;
    const { annotations = {} } = object.metadata;
    const references = (annotations[dependsOnAnnotation] ?? "")
      .split(",")
      .map((each) => each.trim())
      .filter((each) => each !== "")
      .flatMap((reference, index) => resolve(reference, needed[index] ?? ""));
    const resolved = { ...annotations, [dependsOnAnnotation]: references.join(",") };
    return { ...object, metadata: { ...object.metadata, annotations: resolved } };
  });
}

// An app of the "objects" engine has an inventory without members, which lists its objects in an annotation.
import { createHash } from "node:crypto";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { groupOf, idText } from "../../internal/kube/model/object-id.ts";

/** The annotation of an inventory that lists its objects. */
export const objectsAnnotation = "keelson.dev/objects";

/** An object as a program declares it. */
export type ListedObject = Pick<KubeObject, "apiVersion" | "kind"> &
  Pick<KubeObject["metadata"], "name" | "namespace">;

/** The value of the annotation for these objects. */
export function objectListOf(objects: readonly ListedObject[]): string {
  return objects.map(digestOf).sort().join();
}

/** Whether an inventory lists a declared object. */
export function listsObject(parent: KubeObject, { apiVersion, kind, metadata }: KubeObject): boolean {
  return (parent.metadata.annotations?.[objectsAnnotation] ?? "").includes(
    digestOf({ apiVersion, kind, ...metadata }),
  );
}

/** Names would exceed the size limit of annotations in a large app. */
function digestOf(object: ListedObject): string {
  return createHash("sha256")
    .update(idText({ ...object, group: groupOf(object.apiVersion) }))
    .digest("base64url")
    .slice(0, 8);
}

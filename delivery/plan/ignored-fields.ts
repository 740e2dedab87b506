import type { KubeObject, ManagedFields } from "../../internal/kube/model/object.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import { type Field, valueAt, without, withValue } from "../../internal/kube/model/fields.ts";
import { groupOf } from "../../internal/kube/model/object-id.ts";
import { replicasField } from "../../internal/kube/model/autoscaling.ts";

/**
 * A field that keelson sets only when it creates the object, because a controller or a person manages it afterwards.
 */
export interface IgnoredField {
  readonly group: string;
  readonly kind: string;
  /** Limits the rule to objects in this namespace. @default - all namespaces */
  readonly namespace?: string;
  /** Limits the rule to objects with this name. @default - all objects of the kind */
  readonly name?: string;
  /** The dotted path of the field, such as `spec.replicas`. It cannot point into a list. */
  readonly path: string;
}

/**
 * Whether a release stops declaring the replicas, which the API server would reset to one. Whoever scales the workload
 * from now on may not exist yet. A workload without replicas is reset, because nothing else would start it.
 */
export function dropsReplicas(object: KubeObject, live: KubeObject | undefined, manager: string): boolean {
  if (live === undefined || valueAt(object, replicasField) !== undefined) return false;
  return (
    valueAt(live, replicasField) !== 0 &&
    ownersOf(live, replicasField).some((each) => each.manager === manager)
  );
}

/**
 * The paths of an object's ignored fields. A field counts even if the manifest does not set it, because the API server
 * resets a field when its last manager stops sending it.
 */
export function ignoredIn(object: KubeObject, fields: readonly IgnoredField[]): readonly string[] {
  const { name, namespace } = object.metadata;
  const found = fields.filter(
    (field) =>
      field.kind === object.kind &&
      field.group === groupOf(object.apiVersion) &&
      (field.name ?? name) === name &&
      (field.namespace ?? namespace) === namespace,
  );
  return [...new Set(found.map(({ path }) => path))];
}

/**
 * Returns the manifest to send for an object with ignored fields. A new object gets their initial values. An existing
 * object keeps its live values: a field is omitted once another manager owns it, and is sent with its live value until
 * then, because the API server resets a field that has no owner.
 */
export function preserveIgnoredFields(
  object: KubeObject,
  live: KubeObject | undefined,
  { paths, manager }: { readonly paths: readonly string[]; readonly manager: string },
): KubeObject {
  if (live === undefined) return object;
  return paths.reduce<Field>((sent, path) => {
    const value = valueAt(live, path);
    return value === undefined || hasOtherOwner(live, path, manager)
      ? without(sent, path)
      : withValue(sent, path, value);
  }, object) as KubeObject;
}

function hasOtherOwner(live: KubeObject, path: string, manager: string): boolean {
  return ownersOf(live, path).some((entry) => entry.manager !== manager || entry.operation !== "Apply");
}

function ownersOf({ metadata: { managedFields = [] } }: KubeObject, path: string): readonly ManagedFields[] {
  return managedFields.filter(({ fieldsV1 }) => isRecord(fieldsV1) && owns(fieldsV1, path.split(".")));
}

function owns(fields: Field, path: readonly string[]): boolean {
  const [name = "", ...rest] = path;
  const inner = fields[`f:${name}`];
  if (rest.length === 0) return inner !== undefined;
  return isRecord(inner) && owns(inner, rest);
}

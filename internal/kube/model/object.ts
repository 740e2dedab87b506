/** A Kubernetes object as JSON. */
export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Labels;
    readonly annotations?: Labels;
    readonly resourceVersion?: string;
    readonly generation?: number;
    readonly uid?: string;
    /** When deletion was requested. The object exists until its finalizers are removed. */
    readonly deletionTimestamp?: string;
    readonly deletionGracePeriodSeconds?: number;
    readonly creationTimestamp?: string;
    readonly finalizers?: readonly string[];
    readonly managedFields?: readonly ManagedFields[];
    readonly ownerReferences?: readonly OwnerReference[];
  };
  readonly [field: string]: unknown;
}

/** An object of a namespaced kind as the API server returns it. */
export interface NamespacedObject extends KubeObject {
  readonly metadata: KubeObject["metadata"] & { readonly namespace: string };
}

/** Labels or annotations. */
export type Labels = Readonly<Record<string, string>>;

/** Amounts by resource name, such as `{ cpu: "500m" }`. */
export type Quantities = Readonly<Record<string, string>>;

/** An entry of `status.conditions`. */
export interface Condition {
  readonly type: string;
  /** `True`, `False` or `Unknown`. */
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastHeartbeatTime?: string;
  readonly lastTransitionTime?: string;
}

/** An owner of this object. The garbage collector deletes the object with its owners. */
export interface OwnerReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  readonly uid: string;
  /** Whether this owner is the object's controller. At most one is. */
  readonly controller?: boolean;
}

/** Which fields a manager owns; `fieldsV1` is a tree with keys such as `f:spec`. */
export interface ManagedFields {
  readonly manager: string;
  readonly operation: "Apply" | "Update";
  /** The version in which the fields are named. */
  readonly apiVersion?: string;
  readonly subresource?: string;
  readonly fieldsType?: "FieldsV1";
  readonly fieldsV1?: unknown;
}

/** `Deployment kube-system/coredns`, for messages. */
export function nameOf({ kind, metadata: { name, namespace } }: KubeObject): string {
  return `${kind} ${namespace === undefined ? "" : `${namespace}/`}${name}`;
}

/** A copy of an object with more annotations, which replace those of the same names. */
export function withAnnotations(object: KubeObject, added: Labels): KubeObject {
  if (Object.keys(added).length === 0) return object;
  const { metadata } = object;
  return { ...object, metadata: { ...metadata, annotations: { ...metadata.annotations, ...added } } };
}

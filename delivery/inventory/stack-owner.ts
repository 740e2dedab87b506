import { KeelsonError } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";

const stackAnnotation = "keelson.dev/owner";
const idAnnotation = "keelson.dev/owner-id";

/** The stack that an app belongs to. Both its inventory and the stack's state record it. */
export interface StackOwner {
  /** The project and stack, such as `shop/prod`. */
  readonly stack: string;
  /** A random ID. A stack that was renamed, or to which the state was moved, is recognized by this. */
  readonly id: string;
  /** A second ID that counts as this owner's, while one replaces the other. @default - none */
  readonly otherId?: string;
  /** Whether an inventory with the same `stack` and another `id` has another owner. @default false */
  readonly needsSameId?: boolean;
}

/** Set to "true" to take over the apps of a stack with the same name, whose state was lost. */
export const takeOverVariable = "KEELSON_TAKE_OVER";

/** The owner that an inventory records, if any. */
export function recordedOwner(parent: KubeObject | undefined): StackOwner | undefined {
  const { [stackAnnotation]: stack, [idAnnotation]: id = "" } = parent?.metadata.annotations ?? {};
  return stack ? { stack, id } : undefined;
}

/** The annotations that record an inventory's owner. */
export function ownerAnnotations(owner: StackOwner | undefined): Readonly<Record<string, string>> {
  return owner === undefined ? {} : { [stackAnnotation]: owner.stack, [idAnnotation]: owner.id };
}

/** The name of the stack that owns an inventory, if that is not `own`. */
export function otherOwner(parent: KubeObject | undefined, own: StackOwner): string | undefined {
  const found = recordedOwner(parent);
  if (found === undefined || (found.id !== "" && [own.id, own.otherId].includes(found.id))) return undefined;
  // Users name the owner of an app that has none with kubectl, which leaves the ID empty.
  return found.stack === own.stack && (own.needsSameId !== true || found.id === "") ? undefined : found.stack;
}

/**
 * Rejects an inventory that belongs to another stack. A caller that names no owner is not checked.
 *
 * @throws KeelsonError KEELSON_APP_OWNED
 */
export function assertOwner(
  cluster: string,
  parent: KubeObject | undefined,
  own: StackOwner | undefined,
): void {
  const other = own && otherOwner(parent, own);
  if (parent === undefined || own === undefined || other === undefined) return;
  const { name, namespace = "" } = parent.metadata;
  const takeOver =
    other === own.stack
      ? `If this stack has lost its state, take its apps over with \`${takeOverVariable}=true pulumi up\``
      : `To take the app over, run \`kubectl annotate secret ${name} --namespace ${namespace} ${stackAnnotation}-\`, then \`pulumi up\``;
  throw new KeelsonError(
    "KEELSON_APP_OWNED",
    `Cannot change app "${namespace}/${name}" on cluster "${cluster}": ${belongsToOther(other, own)}`,
    {
      fix: `Check that the kubeconfig is that of this stack's cluster, or use another namespace. ${takeOver}`,
    },
  );
}

/** Says whose an app is, for messages. `other` comes from `otherOwner`. */
export function belongsToOther(other: string, own: StackOwner): string {
  return other === own.stack
    ? `it belongs to another stack that is also named "${other}"`
    : `it belongs to stack "${other}"`;
}

/** The Secrets that keep the delete hooks of Helm releases in the cluster, because no chart is rendered at a removal. */
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { compareStrings, stableJson } from "../../internal/validation/stable-json.ts";
import type { Inventory } from "./apply-set.ts";
import { text } from "../../internal/kube/model/fields.ts";
import { chartOf, helmReleaseIdOf, helmReleaseOf, isDeleteHook, isHook } from "../hooks.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { helmKeepAnnotation, isKept } from "../../internal/kube/model/retention.ts";

/** What is needed to uninstall one Helm release. */
export interface DeleteHookRecord {
  /** The manifests of its delete hooks, as members of the set. */
  readonly hooks: readonly KubeObject[];
  /** Its ordinary objects, with nothing but their identity and whether the chart keeps them. */
  readonly objects: readonly KubeObject[];
}

const secretType = "keelson.dev/delete-hooks.v1";

/** One Secret for each Helm release among `objects` that has delete hooks. `mark` makes a hook a member of the set. */
export function deleteHookSecrets(
  objects: readonly KubeObject[],
  inventory: Inventory,
  mark: (hook: KubeObject) => KubeObject,
): readonly KubeObject[] {
  return [...Map.groupBy(objects.filter(isDeleteHook), helmReleaseIdOf)].map(([id, hooks]) => {
    const own = objects.filter((object) => !isHook(object) && helmReleaseIdOf(object) === id);
    const record = { hooks: sorted(hooks).map(mark), objects: sorted(own).map(referenceTo) };
    return secretOf(inventory, record);
  });
}

/** Whether an object is a Secret with a record. */
export function holdsRecord(object: KubeObject): boolean {
  return object.kind === "Secret" && object["type"] === secretType;
}

/** The record that a Secret holds; undefined for any other object. */
export function recordIn(object: KubeObject): DeleteHookRecord | undefined {
  if (!holdsRecord(object)) return undefined;
  return JSON.parse(Buffer.from(text(object, "data.record"), "base64").toString()) as DeleteHookRecord;
}

/** The delete hooks that the Secrets among these objects hold. */
export function deleteHooksIn(objects: readonly KubeObject[]): readonly KubeObject[] {
  return objects.flatMap((object) => recordIn(object)?.hooks ?? []);
}

/** The manifest of a record's Secret. It is an ordinary object of the release. */
export function secretOf(inventory: Inventory, record: DeleteHookRecord): KubeObject {
  const [hook = {}] = record.hooks;
  const [namespace = ""] = helmReleaseIdOf(hook).split("/");
  const release = helmReleaseOf(hook);
  return {
    apiVersion: "v1",
    kind: "Secret",
    metadata: {
      name: [inventory.name, "delete-hooks", namespace, release].filter((part) => part !== "").join("."),
      namespace: inventory.namespace,
      annotations: {
        "meta.helm.sh/release-name": release,
        "meta.helm.sh/release-namespace": namespace,
        "keelson.dev/chart": chartOf(hook),
      },
    },
    type: secretType,
    data: { record: Buffer.from(stableJson(record)).toString("base64") },
  };
}

function referenceTo(object: KubeObject): KubeObject {
  const { apiVersion, kind } = object;
  const { name, namespace } = object.metadata;
  const annotations = isKept(object, helmKeepAnnotation) && { annotations: helmKeepAnnotation };
  return {
    apiVersion,
    kind,
    metadata: { name, ...(namespace !== undefined && { namespace }), ...annotations },
  };
}

function sorted(objects: readonly KubeObject[]): readonly KubeObject[] {
  return objects.toSorted((left, right) => compareStrings(keyOf(left), keyOf(right)));
}

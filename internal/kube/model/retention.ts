// Which objects outlive their app, and how each tool that prunes is told so.
import { itemsAt, text, valueIn } from "./fields.ts";
import { groupOf } from "./object-id.ts";
import type { KubeObject, Labels } from "./object.ts";

/** With the value `Delete`, the data that an object holds may be deleted with it. Constructs write it for `whenDeleted`. */
export const whenDeletedAnnotation = "keelson.dev/when-deleted";

/** keelson adds this to an object that it retains because another retained object needs it. */
export const detachAnnotation = { "client.lifecycle.config.k8s.io/deletion": "detach" } as const;

/** Helm's way to retain an object. */
export const helmKeepAnnotation = { "helm.sh/resource-policy": "keep" } as const;

/** The annotation with Argo CD's options for one object, separated by commas. */
export const syncOptionsAnnotation = "argocd.argoproj.io/sync-options";

const keepAnnotations = {
  ...detachAnnotation,
  ...helmKeepAnnotation,
  "cli-utils.sigs.k8s.io/on-remove": "keep",
};

/** Whether an object is annotated to stay in the cluster when its app no longer has it. */
export function isKept(object: object, marks: Readonly<Record<string, string>> = keepAnnotations): boolean {
  return Object.entries(marks).some(([name, value]) => {
    const found = annotationOf(object, name);
    // Helm ignores case and surrounding spaces.
    return typeof found === "string" && found.trim().toLowerCase() === value;
  });
}

/** Whether an annotation with this name can retain an object, for keelson or for another tool. */
export function isRetentionAnnotation(name: string): boolean {
  return Object.hasOwn({ ...keepAnnotations, ...pruneProtection({}) }, name);
}

/** Whether an object itself consents to the deletion of its data. */
export function allowsDeletion(object: object): boolean {
  if (annotationOf(object, whenDeletedAnnotation) === "Delete") return true;
  const policy = text(object, "spec.persistentVolumeClaimRetentionPolicy.whenDeleted");
  return text(object, "kind") === "StatefulSet" && policy === "Delete";
}

/** Whether an object is a StatefulSet whose claims outlive it. */
export function retainsClaims(object: KubeObject): boolean {
  const hasClaims = itemsAt(object, "spec.volumeClaimTemplates").length > 0;
  return object.kind === "StatefulSet" && hasClaims && !allowsDeletion(object);
}

/**
 * Decides which objects stay in the cluster when the app no longer has them: those with a keep annotation, such as
 * retained PVCs, and the Namespaces and CRDs that retained data needs.
 */
export function keptOf(objects: readonly KubeObject[]): (object: KubeObject) => boolean {
  const holders = objects.filter((object) => isKept(object) || retainsClaims(object));
  const namespaces = new Set(holders.map((holder) => text(holder, "metadata.namespace")));
  const kinds = new Set(holders.map(({ apiVersion, kind }) => `${groupOf(apiVersion)}/${kind}`));
  return (object) =>
    isKept(object) ||
    (object.kind === "Namespace" && namespaces.has(text(object, "metadata.name"))) ||
    (object.kind === "CustomResourceDefinition" &&
      kinds.has(`${text(object, "spec.group")}/${text(object, "spec.names.kind")}`));
}

/**
 * The annotations that stop Helm, Flux and Argo CD from deleting an object. What the object itself tells one of these
 * tools wins. They belong into the object's own metadata only, because templates are immutable or restart pods.
 *
 * Argo CD honours Helm's annotation only when an Application is deleted, as it does `Delete=false`
 * (controller/appcontroller.go, shouldBeDeleted). Pruning reads `Prune=false` (gitops-engine/pkg/sync/sync_context.go,
 * isPruningDisabled). Flux reads its annotation in both cases (kustomization_controller.go, deleteObjects).
 */
export function pruneProtection(object: object): Labels {
  const marks = Object.entries({ ...helmKeepAnnotation, "kustomize.toolkit.fluxcd.io/prune": "disabled" });
  return {
    ...Object.fromEntries(marks.filter(([name]) => annotationOf(object, name) === undefined)),
    ...addedOptions(object, syncOptionsAnnotation, ["Prune=false", "Delete=false"]),
  };
}

/** One of Argo CD's lists of options as an annotation, with those of `wanted` that the object does not set itself. */
export function addedOptions(object: object, annotation: string, wanted: readonly string[]): Labels {
  const value = annotationOf(object, annotation);
  const own = (typeof value === "string" ? value.split(",") : []).map((each) => each.trim()).filter(Boolean);
  const names = new Set(own.map((option) => option.split("=")[0]));
  const added = wanted.filter((option) => !names.has(option.split("=")[0]));
  return added.length === 0 ? {} : { [annotation]: [...own, ...added].join(",") };
}

function annotationOf(object: object, name: string): unknown {
  return valueIn(object, ["metadata", "annotations", name]);
}

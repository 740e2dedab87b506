/** Replaces a chart's objects after the program has had the chance to change them. */
import { type ApiObject, JsonPatch } from "cdk8s";
import { type Construct, Dependable } from "constructs";
import type { Manifest } from "../../core/manifest.ts";
import { isSameJson } from "../../values/json.ts";
import { addObjects } from "../add-objects.ts";

/** Objects that stand in for a chart's final ones. */
export interface ProvisionalObjects {
  readonly objects: readonly ApiObject[];
  /** Adds the final objects instead. Each gets the patches, metadata and dependencies of its provisional namesake. */
  readonly replace: (manifests: readonly Manifest[]) => readonly ApiObject[];
}

export function addProvisional(scope: Construct, provisional: readonly Manifest[]): ProvisionalObjects {
  const objects = addObjects(scope, provisional);
  const byId = new Map(objects.map((object) => [object.node.id, { object, metadata: metadataOf(object) }]));
  const replace = (manifests: readonly Manifest[]): readonly ApiObject[] => {
    for (const id of byId.keys()) scope.node.tryRemoveChild(id);
    const final = addObjects(scope, manifests);
    for (const [id, { object, metadata }] of byId) {
      const successor = final.find(({ node }) => node.id === id);
      if (successor === undefined) continue;
      copyMetadataChanges(metadata, metadataOf(object), successor);
      // cdk8s has no public way to read an object's patches.
      const patches = Reflect.get(object, "patches") as readonly JsonPatch[];
      if (patches.length > 0) successor.addJsonPatch(...patches);
      successor.node.addDependency(...object.node.dependencies);
      Dependable.implement(object, { dependencyRoots: [successor] });
    }
    return final;
  };
  return { objects, replace };
}

type Metadata = Readonly<Record<string, Readonly<Record<string, string>> | undefined>>;

function metadataOf(object: ApiObject): Metadata {
  return object.metadata.toJson() as Metadata;
}

function copyMetadataChanges(before: Metadata, after: Metadata, successor: ApiObject): void {
  const changed = <Value>(was: Readonly<Record<string, Value>> = {}, now: typeof was = {}) =>
    Object.entries(now).filter(([key, value]) => !isSameJson(was[key], value));
  for (const [section, value] of changed(before, after)) {
    const entries = changed(before[section], value);
    if (section === "labels") for (const entry of entries) successor.metadata.addLabel(...entry);
    else if (section === "annotations")
      for (const entry of entries) successor.metadata.addAnnotation(...entry);
    else successor.addJsonPatch(JsonPatch.add(`/metadata/${section}`, value));
  }
}

import { type ApiObject, JsonPatch } from "cdk8s";
import type { KubeObject, Labels } from "../../internal/kube/model/object.ts";
import { keptOf, pruneProtection } from "../../internal/kube/model/retention.ts";
import type { Rendered } from "./rendered.ts";

/** The annotations that each protected object had before. */
const ownAnnotations = new WeakMap<ApiObject, Labels | undefined>();

/**
 * Annotates the retained objects of a finished app, so that no tool that applies the synthesized files prunes them. A
 * Workload does not synthesize, so its objects do not change, and no Helm hook takes the annotations for an upgrade.
 */
export function protectRetained(rendered: readonly Rendered[]): void {
  const stays = keptOf(rendered.map(({ json }) => json as KubeObject));
  for (const { object, json } of rendered.filter((each) => stays(each.json as KubeObject))) {
    if (!ownAnnotations.has(object)) ownAnnotations.set(object, (json as KubeObject).metadata.annotations);
    for (const [name, value] of Object.entries(pruneProtection(json)))
      object.metadata.addAnnotation(name, value);
    // A JSON patch of the program may replace all annotations.
    const patched = object.toJson() as KubeObject;
    const lost = pruneProtection(patched);
    if (Object.keys(lost).length > 0)
      object.addJsonPatch(
        JsonPatch.add("/metadata/annotations", { ...patched.metadata.annotations, ...lost }),
      );
  }
}

/** Renders an object as the program has declared it, without what `protectRetained` has added. */
export function renderUnprotected(object: ApiObject): unknown {
  const json = object.toJson() as KubeObject;
  if (!ownAnnotations.has(object)) return json;
  return { ...json, metadata: { ...json.metadata, annotations: ownAnnotations.get(object) } };
}

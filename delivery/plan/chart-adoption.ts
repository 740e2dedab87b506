/** What differs when the object that a set adopts comes from a Helm chart. */
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { helmReleaseOf } from "../hooks.ts";

/**
 * The paths of the annotations that keelson, and not the chart, adds to a live object. Helm installs a `crds/` folder
 * without the annotations that name the release.
 */
export function addedChartMarks(
  wanted: KubeObject,
  live: KubeObject | undefined,
): readonly (readonly string[])[] {
  if (helmReleaseOf(wanted) === "") return [];
  return Object.keys(wanted.metadata.annotations ?? {})
    .filter((name) => marks.test(name) && live?.metadata.annotations?.[name] === undefined)
    .map((name) => ["metadata", "annotations", name]);
}

/** How to adopt an object that differs from its manifest. */
export function adoptionAdvice(wanted: KubeObject, live: KubeObject | undefined): string {
  const release = helmReleaseOf(live ?? {});
  if (release !== "")
    return `To adopt Helm release "${release}", first deploy the chart version and values that it has now. Or set adopt: "always" to overwrite it`;
  if (helmReleaseOf(wanted) !== "" && wanted.kind === "CustomResourceDefinition")
    return `Helm does not upgrade a chart's crds/ folder, so the cluster may have another version of this CRD. Set adopt: "always" for one run to update it, or skipCrds: true on the chart to leave it alone`;
  return 'Rename the object, or set adopt: "always" to overwrite the existing one';
}

const marks =
  /^(meta\.helm\.sh\/|keelson\.dev\/|helm\.sh\/resource-policy$|config\.kubernetes\.io\/depends-on$)/u;

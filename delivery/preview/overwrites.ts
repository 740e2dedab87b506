// `restore.overwrite` deletes a volume's files unless the volume itself records the label. No API object shows that record.
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { anyPodTemplateIn } from "../../internal/kube/model/pod-template.ts";
import { restoreContainersIn, variableOf } from "../restore-containers.ts";

/** The volumes that a workload's pods may overwrite with a backup, by a label that they did not have before. */
export function overwrittenVolumes(before: KubeObject | undefined, after: KubeObject): readonly string[] {
  const known = labelsByVolume(before);
  return [...labelsByVolume(after)]
    .filter(([volume, label]) => known.get(volume) !== label)
    .map(([volume]) => volume);
}

function labelsByVolume(workload: KubeObject | undefined): ReadonlyMap<string, string> {
  const labels = restoreContainersIn(workload && anyPodTemplateIn(workload)?.spec).map(
    (container) => [variableOf(container, "VOLUME"), variableOf(container, "OVERWRITE")] as const,
  );
  return new Map(labels.filter(([volume, label]) => volume !== "" && label !== ""));
}

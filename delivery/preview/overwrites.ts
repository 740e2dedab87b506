// `restore.overwrite` deletes a volume's files unless the volume itself records the label. No API object shows that record.
import { itemsAt, text } from "../../internal/kube/model/fields.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { anyPodTemplateIn } from "../../internal/kube/model/pod-template.ts";

/** The volumes that a workload's pods may overwrite with a backup, by a label that they did not have before. */
export function overwrittenVolumes(before: KubeObject | undefined, after: KubeObject): readonly string[] {
  const known = labelsByVolume(before);
  return [...labelsByVolume(after)]
    .filter(([volume, label]) => known.get(volume) !== label)
    .map(([volume]) => volume);
}

function labelsByVolume(workload: KubeObject | undefined): ReadonlyMap<string, string> {
  const containers = itemsAt(workload && anyPodTemplateIn(workload)?.spec, "initContainers");
  return new Map(
    containers.flatMap((container) => {
      const env = new Map(itemsAt(container, "env").map((each) => [text(each, "name"), text(each, "value")]));
      const [volume, label] = [env.get("VOLUME"), env.get("OVERWRITE")];
      return env.has("RESTIC_CACHE_DIR") && volume && label ? [[volume, label] as const] : [];
    }),
  );
}

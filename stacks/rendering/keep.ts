import { type KubeObject, withAnnotations } from "../../internal/kube/model/object.ts";
import { detachAnnotation, isKept, keptOf } from "../../internal/kube/model/retention.ts";

/** Annotates every object that stays, so that both the cluster and the stack's state record it. */
export function markKept(objects: readonly KubeObject[]): readonly KubeObject[] {
  const stays = keptOf(objects);
  return objects.map((object) =>
    isKept(object) || !stays(object) ? object : withAnnotations(object, detachAnnotation),
  );
}

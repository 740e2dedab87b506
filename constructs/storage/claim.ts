import type { Profile } from "../../clusters/profile.ts";
import { helmKeepAnnotation, whenDeletedAnnotation } from "../../internal/kube/model/retention.ts";
import type { PersistentVolumeClaim } from "../kubernetes/types.ts";
import type { OwnVolume, StorageRequest, WhenDeleted } from "./props.ts";
import { storageFor } from "./storage.ts";

export function claimOf(
  metadata: NonNullable<PersistentVolumeClaim["metadata"]>,
  request: StorageRequest,
  profile: Profile,
): PersistentVolumeClaim {
  const { storageClass, accessMode } = storageFor(profile, request);
  return {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata,
    spec: {
      accessModes: [accessMode],
      resources: { requests: { storage: request.size } },
      ...(storageClass !== undefined && { storageClassName: storageClass }),
    },
  };
}

/**
 * Returns a claim's retention annotation. Helm and keelson honour Helm's `keep` policy, and synthesis adds the
 * annotations of Flux and Argo CD to it. keelson's own annotation records consent to delete the data.
 */
export function retentionAnnotations(whenDeleted: WhenDeleted | undefined): {
  readonly annotations: Readonly<Record<string, string>>;
} {
  return {
    annotations: whenDeleted === "Delete" ? { [whenDeletedAnnotation]: "Delete" } : { ...helmKeepAnnotation },
  };
}

/** Returns the claim name of a workload's inline volume. */
export function claimName(owner: string, volume: string): string {
  return `${owner}-${volume}`;
}

/** True for an inline volume, as opposed to a mounted `Volume` or `VolumeRef`. */
export function isOwnVolume(volume: object): volume is OwnVolume {
  return !("volume" in volume) || volume.volume === undefined;
}

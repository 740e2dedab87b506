import type { Volume, VolumeMount } from "../kubernetes/types.ts";
import type { Profile } from "../../clusters/profile.ts";
import { claimName, isOwnVolume } from "./claim.ts";
import type { Mount, Mounting, Path } from "./props.ts";
import { isSingleNodeMode, storageFor } from "./storage.ts";
import { pickDefined } from "../../internal/validation/pick-defined.ts";

/** The `fsGroup` of pods that mount volumes. */
export const volumeGroup = 10_001;

/** Renders the main container's volumeMounts for `volumes`. */
export function mountsOf({ volumes = {} }: Mounting): readonly VolumeMount[] {
  return Object.entries(volumes).map(([name, volume]) => ({
    name,
    mountPath: volume.path,
    ...pickDefined(volume, ["readOnly", "subPath"]),
  }));
}

/** Renders the volumeMounts for a container's `mounts`. */
export function extraMountsOf(mounts: Readonly<Record<Path, Mount>> = {}): readonly VolumeMount[] {
  return Object.entries(mounts).map(([mountPath, mount]) =>
    typeof mount === "string"
      ? { name: mount, mountPath }
      : { name: mount.volume, mountPath, ...pickDefined(mount, ["readOnly", "subPath"]) },
  );
}

/** True if the pod mounts a volume that only one node can mount at a time. */
export function isTiedToNode({ volumes = {} }: Mounting, profile: Profile): boolean {
  return Object.values(volumes).some((volume) =>
    isSingleNodeMode(isOwnVolume(volume) ? storageFor(profile, volume).accessMode : volume.volume.accessMode),
  );
}

/**
 * Renders the pod's claim volumes, except those from a StatefulSet's volumeClaimTemplates. An init container
 * writes to those in `restored`, so only their mounts are read-only.
 */
export function claimVolumesOf(
  owner: string,
  { volumes = {} }: Mounting,
  isStateful: boolean,
  restored: readonly string[],
): readonly Volume[] {
  return Object.entries(volumes).flatMap(([name, volume]) => {
    if (isOwnVolume(volume)) {
      const own = { name, persistentVolumeClaim: { claimName: claimName(owner, name) } };
      return isStateful ? [] : [own];
    }
    const claim = {
      claimName: volume.volume.claimName,
      ...(!restored.includes(name) && pickDefined(volume, ["readOnly"])),
    };
    return [{ name, persistentVolumeClaim: claim }];
  });
}

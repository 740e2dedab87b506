import type { Exception } from "../core/finding.ts";
import type { Patch } from "../core/patch/user-patch.ts";
import type { PersistentVolumeClaim } from "../kubernetes/types.ts";
import type { StorageRequest, WhenDeleted } from "../storage/props.ts";
import type { ContainerProps } from "../workloads/pod/props.ts";
import type { VolumeBackupProps } from "../workloads/volume-backup/props.ts";

/** Properties of a `Volume`. Only `size` is required. */
export type VolumeProps = StorageRequest & VolumeOptions;

interface VolumeOptions extends VolumeBackupProps<ContainerProps> {
  /** Whether to keep or delete the claim and its data when the Volume is deleted. @default "Retain" */
  readonly whenDeleted?: WhenDeleted;
  /**
   * Keeps all pods that mount the volume on one node, so that they can share a `ReadWriteOnce` volume. If a pod mounts
   * several such volumes, give them the same group name instead of `true`.
   *
   * @default - true for a `ReadWriteOnce` volume with `backup`, whose pod must run next to the app; otherwise false
   */
  readonly sameNode?: boolean | string;
  /**
   * The name of the Kubernetes objects. Set it to keep the name stable when you rename or move the construct.
   *
   * @default - the construct ids below the chart, joined with `-`
   */
  readonly name?: string;
  /** Findings to suppress for this construct, each with a reason. @default - none */
  readonly allow?: readonly Exception[];
  /** Patches the rendered object, for fields that have no property. @default - no patches */
  readonly patch?: VolumePatch;
}

/** Patches for the PersistentVolumeClaim of a `Volume`. */
export interface VolumePatch {
  readonly claim?: Patch<PersistentVolumeClaim>;
}

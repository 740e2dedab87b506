import type { AccessMode, StorageIntent } from "../../clusters/profile.ts";

/** An absolute path in the container. */
export type Path = `/${string}`;

/** The pod property that defines persistent volumes. */
export interface Mounting {
  readonly volumes?: Readonly<Record<string, OwnVolume | MountedVolume>>;
}

/** A container's mount of one of the workload's `volumes`: its name, or its name with options. */
export type Mount = string | MountOptions;

/** The long form of a `Mount`. */
export interface MountOptions {
  /** A key of the workload's `volumes`. */
  readonly volume: string;
  /** The directory or file in the volume to mount. A missing directory is created. @default - the volume's root */
  readonly subPath?: string;
  /** Mounts the volume read-only. @default false */
  readonly readOnly?: boolean;
}

/** A quantity of storage or memory, such as `"10Gi"`. */
export type StorageSize = `${number}${"Mi" | "Gi" | "Ti"}`;

/** A request for persistent storage: its size, access mode and class. */
export type StorageRequest = StorageAmount & StorageChoice;

interface StorageAmount {
  /**
   * The requested size, such as `"10Gi"`. You can increase it later if the StorageClass allows volume expansion, but never
   * decrease it. It is a whole number of `Mi`, `Gi` or `Ti`.
   */
  readonly size: StorageSize;
  /**
   * The claim's access mode.
   *
   * @default - the first mode that the cluster profile lists for the class, or else "ReadWriteOnce"
   * @see https://kubernetes.io/docs/concepts/storage/persistent-volumes/#access-modes
   */
  readonly accessMode?: AccessMode;
}

/** A portable class or the name of a StorageClass, but not both. */
export type StorageChoice =
  | {
      /**
       * A portable class such as `"fast"` or `"shared"`, which the cluster profile maps to a StorageClass.
       *
       * @default - "standard" if the profile has it, or else the cluster's default StorageClass
       */
      readonly class?: StorageIntent;
      readonly storageClass?: never;
    }
  | {
      readonly class?: never;
      /** The name of a StorageClass (`storageClassName`), as an alternative to `class`. */
      readonly storageClass: string;
    };

/** An inline volume, which creates a PersistentVolumeClaim for the workload. */
export type OwnVolume = StorageRequest & {
  /** The mount path in the main container. */
  readonly path: Path;
  /** The directory in the volume to mount at `path`. It is created if it is missing. @default - the volume's root */
  readonly subPath?: string;
  /** Whether to keep or delete the claim and its data when the workload is deleted. @default "Retain" */
  readonly whenDeleted?: WhenDeleted;
  readonly volume?: never;
  readonly readOnly?: never;
};

/** An inline volume of a StatefulService, with one claim per pod. The service's `retention` controls its deletion. */
export type PodVolume = OwnVolume & { readonly whenDeleted?: never };

/** A mount of a `Volume` or `VolumeRef`, which other workloads can mount too. */
export interface MountedVolume {
  /** The mount path in the main container. */
  readonly path: Path;
  readonly volume: VolumeSource;
  /** The directory in the volume to mount at `path`. It is created if it is missing. @default - the volume's root */
  readonly subPath?: string;
  /** Mounts the volume read-only. @default false */
  readonly readOnly?: boolean;
  readonly size?: never;
  readonly class?: never;
  readonly storageClass?: never;
  readonly accessMode?: never;
  readonly whenDeleted?: never;
}

/** Whether a PersistentVolumeClaim is kept or deleted with its owner. */
export type WhenDeleted = "Retain" | "Delete";

/** A PersistentVolumeClaim that workloads can mount: a `Volume` or a `VolumeRef`. */
export interface VolumeSource {
  /** The name of the PersistentVolumeClaim. Pods can mount it only from the same namespace. */
  readonly claimName: string;
  /** The object's namespace, or undefined if it is unknown or chosen when the manifests are applied. */
  readonly namespace: string | undefined;
  /** The claim's access mode, or undefined if it is unknown. */
  readonly accessMode: AccessMode | undefined;
  /** True if the claim is created outside this app. */
  readonly isForeign: boolean;
  /** The pods that mount a claim of this group run on one node. @default - they may run on any nodes */
  readonly nodeGroup?: string | undefined;
}

import type { ConfigSource, ConfigValue } from "../../config/source.ts";
import type { Size, SizeName } from "../../core/size.ts";
import type { Late } from "../../values/late.ts";
import type { ContainerProps, Image, Nodes, User } from "../pod/props.ts";
import type { Schedule, ScheduledJobPatch } from "../scheduled-job/props.ts";

/** The backup properties of a `Volume` or `StatefulService`. */
export interface VolumeBackupProps<Dump> {
  /**
   * Copies the files to an S3 bucket on a schedule, with restic.
   *
   * @default - no backups
   * @example
   * backup: { to: "s3://backups/shop", credentials: secret, password: secret.value("RESTIC_PASSWORD"), user: 1000 }
   */
  readonly backup?: VolumeBackup<Dump>;
  /**
   * Restores a backup before the app starts. `"whenEmpty"` fills each new volume from the latest of its own backups, if
   * there is one, and can stay in the program. An object requests one restore, and the pods do not start without it.
   *
   * @default - a new volume starts empty
   */
  readonly restore?: "whenEmpty" | VolumeRestore;
}

/** How restic opens a repository in an S3 bucket. */
export interface VolumeBucketAccess {
  /** A Secret with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`. */
  readonly credentials: ConfigSource;
  /** The key of a Secret with the password that encrypts the backups. Nobody can restore them without it. */
  readonly password: ConfigValue;
  /** The URL of an S3-compatible service. @default - Amazon S3 */
  readonly endpoint?: string | Late<string>;
  /** The bucket's region. @default - restic asks the service */
  readonly region?: string;
  /** The folder below the bucket's path. No other volume may use it. @default - the construct's name */
  readonly folder?: string;
}

/** The container that runs restic. In `restore`, each property defaults to that of `backup`. */
export interface ResticOptions {
  /**
   * The owner of the volume's files, as a UID or `"UID:GID"`. Use `"root"` for files of several owners, which needs the
   * Pod Security level `baseline`.
   *
   * @default - the `user` of a StatefulService, or that of `useDefaults`. Without one, it is required
   */
  readonly user?: User | "root";
  /**
   * A copy of restic's image. It needs restic 0.18 or later, BusyBox with `flock`, and jq.
   * @default "docker.io/restic/restic:0.19.1"
   */
  readonly image?: Image | Late<string>;
  /** The container's CPU and memory. restic needs more memory for millions of files. @default - 100m and 512Mi */
  readonly resources?: SizeName | Size;
}

/** Where and when a volume is backed up. */
export interface VolumeBackup<Dump = ContainerProps> extends VolumeBucketAccess, ResticOptions {
  /** The bucket and an optional path, such as `s3://backups/shop`. */
  readonly to: `s3://${string}` | Late<string>;
  /** When to take backups, as a cron expression in UTC. @default "0 2 * * *" */
  readonly schedule?: Schedule;
  /** Keeps this many of the newest backups, and the last one of each of this many days that have any. @default 14 */
  readonly keep?: number;
  /**
   * A container that runs before each backup, and writes a consistent copy of the app's data into the volume. If it
   * fails, no backup is taken. It mounts a Volume at `/data`. In a StatefulService it inherits the app's image,
   * variables and mounts, and `BACKUP_HOST` names the pod whose volumes it has.
   *
   * @default - the files are copied as they are
   */
  readonly dump?: Dump;
  /** Paths to leave out, relative to the volume's root. They can contain `*` and `**`. @default - none */
  readonly exclude?: readonly string[];
  /** The node selector and tolerations of the backup pods. @default - those of a StatefulService, or else none */
  readonly nodes?: Nodes;
  /** Patches the objects of each backup CronJob. Reach the pod through `cronJob`. @default - no patches */
  readonly patch?: Omit<ScheduledJobPatch, "pod">;
}

/** A request to restore a volume once. */
export interface VolumeRestore extends ResticOptions {
  /** The location of the backups. @default - each property is that of `backup` */
  readonly from?: Partial<VolumeArchive>;
  /** Restores the last backup that started at or before this time, in RFC 3339 format. @default - the latest backup */
  readonly at?: string;
  /**
   * Your consent to replace the files of a volume that has data: any label, such as today's date. Each label allows one
   * overwrite, so a pod that restarts does not lose newer data.
   *
   * @default - only an empty volume is restored
   */
  readonly overwrite?: string;
}

/** The location of a volume's backups. */
export interface VolumeArchive extends VolumeBucketAccess {
  /** The `backup.to` of the volume that wrote the backups. */
  readonly url: `s3://${string}` | Late<string>;
}

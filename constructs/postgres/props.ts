import type { ConfigSource } from "../config/source.ts";
import type { Exception } from "../core/finding.ts";
import type { Patch } from "../core/patch/user-patch.ts";
import type { Size, SizeName } from "../core/size.ts";
import type { PodMonitor } from "../kubernetes/types-custom.ts";
import type { NetworkPolicy } from "../kubernetes/types.ts";
import type { WorkloadAlert } from "../monitoring/alerts.ts";
import type { Access } from "../networking/access.ts";
import type { StorageChoice, StorageSize, WhenDeleted } from "../storage/props.ts";
import type { Late } from "../values/late.ts";
import type { Image, Nodes, Spread } from "../workloads/pod/props.ts";

/** Properties of a `Postgres`. Only `version` and `size` are required. */
export type PostgresProps = PostgresOptions & StorageChoice;

interface PostgresOptions {
  /** The major version of PostgreSQL, 14 to 18. Raising it upgrades the database offline. It cannot be lowered. */
  readonly version: PostgresVersion;
  /**
   * The size of each instance's volume. It can grow if the StorageClass allows volume expansion, but never shrink. If the profile
   * says `expandable: false`, as for keelson's local storage, only new claims get the new size.
   */
  readonly size: StorageSize;
  /** The number of instances: one primary and its replicas. From three on, every commit waits for a replica. @default 3 */
  readonly instances?: number;
  /** The CPU and memory of each instance. @default "medium" */
  readonly resources?: SizeName | Size;
  /** The name of the app's database and of its owner. Do not change it later. @default "app" */
  readonly database?: string;
  /**
   * Settings for postgresql.conf, such as `{ max_connections: 200 }`. Those that the operator manages are errors.
   * @default - `shared_buffers` is a quarter of the memory
   */
  readonly parameters?: Readonly<Record<string, string | number | boolean>>;
  /**
   * The extensions to create in the app's database, in this order, such as `["vector"]`. The image must contain them.
   * Removing one from the list does not drop it.
   *
   * @default - none
   */
  readonly extensions?: readonly string[];
  /** Libraries to add to `shared_preload_libraries`. Changing them restarts the instances. @default - none */
  readonly sharedPreloadLibraries?: readonly string[];
  /** Archives the write-ahead log (WAL) continuously and takes base backups on a schedule. @default - no backups */
  readonly backup?: PostgresBackup;
  /** Creates the database from a backup. Only a new cluster reads it. @default - the database starts empty */
  readonly restore?: PostgresRestore;
  /** Whether to keep or delete the database and its data when the construct is removed. @default "Retain" */
  readonly whenDeleted?: WhenDeleted;
  /** Clients that the NetworkPolicy allows besides the workloads that name the database in `uses`. @default - none */
  readonly access?: Pick<Access, "from">;
  /**
   * More alerts, by name. The name of a standard alert replaces it, and `false` removes it.
   *
   * @default - with monitoring, alerts on the primary, the replicas and the backups
   */
  readonly alerts?: Readonly<Record<string, WorkloadAlert | false>>;
  /**
   * An image that meets CloudNativePG's requirements. Its tag must start with `version`.
   *
   * @default - CloudNativePG's "standard" image, in the minor version that this keelson release pins
   */
  readonly image?: Image | Late<string>;
  /** The Secrets with credentials for the registry of `image`, as names or secret constructs. @default - none */
  readonly pullSecrets?: readonly (string | ConfigSource)[];
  /** Whether the instances should or must run on different nodes. @default "preferred" */
  readonly spread?: Spread;
  /** The nodes that the instances may run on. @default - any node without taints */
  readonly nodes?: Nodes;
  /** The name of the `Cluster`, of at most 50 characters. @default - the construct ids below the chart, joined with `-` */
  readonly name?: string;
  /** Findings to suppress for this construct, each with a reason. @default - none */
  readonly allow?: readonly Exception[];
  /** Patches the rendered objects, for fields that have no property. @default - no patches */
  readonly patch?: PostgresPatch;
}

/** The major versions of PostgreSQL that CloudNativePG supports. */
export type PostgresVersion = 14 | 15 | 16 | 17 | 18;

/** How PostgreSQL's pods connect to an S3 bucket. */
export interface PostgresBucketAccess {
  /**
   * A Secret with the keys `AWS_ACCESS_KEY_ID` and `AWS_SECRET_ACCESS_KEY`, or `"iam"` for the IAM role of the pods.
   */
  readonly credentials: ConfigSource | "iam";
  /** The URL of an S3-compatible service. @default - Amazon S3 */
  readonly endpoint?: string | Late<string>;
  /** The bucket's region. @default - the AWS SDK's default */
  readonly region?: string;
}

/** Where and when a database is backed up. */
export interface PostgresBackup extends PostgresBucketAccess {
  /** The bucket and an optional path, such as `s3://backups/shop`. */
  readonly to: `s3://${string}` | Late<string>;
  /**
   * The folder below `to`. It must be empty at first, and no other database may use it. It is required with `restore`.
   * If you set it, change it together with `version`.
   *
   * @default - `<name>-pg<version>`
   */
  readonly folder?: string;
  /** How far a restore can go back, in whole days. Older backups are deleted. @default "14d" */
  readonly maxAge?: `${number}d`;
  /** @deprecated Use `maxAge`, such as `"14d"`. */
  readonly keepDays?: number;
  /** When to take base backups, as a cron expression with five fields, in UTC. @default "0 2 * * *" */
  readonly schedule?: string;
}

/** The backup from which a database is created. */
export interface PostgresRestore {
  /** A `Postgres` that has `backup`, or the location of a database's backups. */
  readonly from: { readonly archive: PostgresArchive | undefined } | PostgresArchive;
  /** The time to restore to, in RFC 3339 format with a time zone. @default - the end of the archived WAL */
  readonly at?: string;
}

/** The location of one database's base backups and WAL. */
export interface PostgresArchive extends PostgresBucketAccess {
  /** The `backup.to` of the database that wrote the backups. */
  readonly url: `s3://${string}` | Late<string>;
  /** The folder below `url`, such as `db-pg17`. */
  readonly folder: string;
}

/** Patches for the rendered objects. */
export interface PostgresPatch {
  /** @see https://cloudnative-pg.io/docs/1.30/cloudnative-pg.v1 */
  readonly cluster?: Patch<OperatorResource>;
  /** Patches the `Database` of `extensions`. */
  readonly database?: Patch<OperatorResource>;
  /** Patches the `ObjectStore` of `backup`. */
  readonly objectStore?: Patch<OperatorResource>;
  /** Patches the `ObjectStore` of `restore`. */
  readonly restoreStore?: Patch<OperatorResource>;
  readonly scheduledBackup?: Patch<OperatorResource>;
  readonly networkPolicy?: Patch<NetworkPolicy>;
  readonly podMonitor?: Patch<PodMonitor>;
}

/** A custom resource whose CRD keelson does not ship. */
export interface OperatorResource {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: NonNullable<NetworkPolicy["metadata"]>;
  readonly spec: Readonly<Record<string, unknown>>;
}

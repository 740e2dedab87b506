import { backupSidecar } from "../capacity/injected-containers.ts";
import type { Draft } from "../core/draft.ts";
import type { Identity } from "../core/identity.ts";
import { resourcesOf } from "../core/size.ts";
import { credentialKeys } from "../storage/bucket.ts";
import { retentionAnnotations } from "../storage/claim.ts";
import { digestOf } from "../values/digest.ts";
import { isLate } from "../values/late.ts";
import type { OperatorResource, PostgresArchive, PostgresBackup, PostgresProps } from "./props.ts";

const { plugin } = backupSidecar;

/** Many S3-compatible services reject the checksums that the AWS SDK sends by default. */
const withoutChecksums = ["AWS_REQUEST_CHECKSUM_CALCULATION", "AWS_RESPONSE_CHECKSUM_VALIDATION"].map(
  (name) => ({ name, value: "when_required" }),
);

/** Returns where a database writes its backups, or undefined if it has none. */
export function archiveOf(name: string, props: PostgresProps): PostgresArchive | undefined {
  if (props.backup === undefined) return undefined;
  // A major upgrade starts a new WAL history, which must not be mixed with the earlier one.
  const { to, folder = `${name}-pg${props.version}`, credentials, endpoint, region } = props.backup;
  return {
    url: to,
    folder,
    credentials,
    ...(endpoint !== undefined && { endpoint }),
    ...(region !== undefined && { region }),
  };
}

/** Returns the backups from which a database is restored, or undefined if there are none. */
export function sourceOf({ restore }: PostgresProps): PostgresArchive | undefined {
  return restore && ("archive" in restore.from ? restore.from.archive : restore.from);
}

/** Returns the Cluster's reference to the ObjectStore of `backup` or `restore`. */
export function pluginOf(name: string, use: "backup" | "restore", { folder }: PostgresArchive): object {
  return { name: plugin, parameters: { barmanObjectName: `${name}-${use}`, serverName: folder } };
}

/** How long backups are kept. */
export function maxAgeOf(draft: Draft, backup: PostgresBackup): `${number}d` {
  // oxlint-disable-next-line typescript/no-deprecated -- earlier programs set it
  const { keepDays } = backup;
  const given = keepDays === undefined ? backup.maxAge : (`${keepDays}d` as const);
  return draft.withDefault("backup.maxAge", given, "14d", "two weeks to notice a mistake");
}

/** Renders the ObjectStore of `backup` or `restore`. A retained Cluster still needs it, so it is retained too. */
export function objectStoreOf(
  { name, labels }: Identity,
  use: "backup" | "restore",
  { url, endpoint, region, credentials }: PostgresArchive,
  { whenDeleted, maxAge }: Pick<PostgresProps, "whenDeleted"> & Pick<PostgresBackup, "maxAge">,
  isSidecarSized: boolean,
): OperatorResource {
  const s3Credentials =
    credentials === "iam"
      ? { inheritFromIAMRole: true }
      : Object.fromEntries(
          Object.entries(credentialKeys).map(([field, key]) => [
            field,
            { name: credentials.objectName, key },
          ]),
        );
  const env = [
    ...(region === undefined ? [] : [{ name: "AWS_DEFAULT_REGION", value: region }]),
    ...(endpoint === undefined ? [] : withoutChecksums),
  ];
  const sidecar = {
    ...(env.length > 0 && { env }),
    ...(isSidecarSized && { resources: resourcesOf(backupSidecar.size) }),
  };
  return {
    apiVersion: "barmancloud.cnpg.io/v1",
    kind: "ObjectStore",
    metadata: { name: `${name}-${use}`, labels, ...retentionAnnotations(whenDeleted) },
    spec: {
      configuration: {
        destinationPath: url,
        ...(endpoint !== undefined && { endpointURL: endpoint }),
        s3Credentials,
        wal: { compression: "gzip", maxParallel: 4 },
        data: { compression: "gzip" },
      },
      ...(maxAge !== undefined && { retentionPolicy: maxAge }),
      ...(Object.keys(sidecar).length > 0 && { instanceSidecarConfiguration: sidecar }),
    },
  };
}

/** Renders the schedule of base backups. */
export function scheduledBackupOf(
  draft: Draft,
  { name, labels }: Identity,
  { url, folder }: PostgresArchive,
  backup: PostgresBackup,
): OperatorResource {
  const schedule = draft.withDefault(
    "backup.schedule",
    backup.schedule,
    "0 2 * * *",
    "one base backup a night",
  );
  return {
    apiVersion: "postgresql.cnpg.io/v1",
    kind: "ScheduledBackup",
    // WAL is useless without a base backup next to it. Each archive gets a new schedule, which takes one at once.
    metadata: { name: `${name}-${nameDigest([url, folder])}`, labels },
    spec: {
      cluster: { name },
      // The operator's cron expressions start with the seconds.
      schedule: schedule.startsWith("@") ? schedule : `0 ${schedule.trim()}`,
      immediate: true,
      backupOwnerReference: "cluster",
      method: "plugin",
      pluginConfiguration: { name: plugin },
    },
  };
}

function nameDigest(values: readonly unknown[]): string {
  return digestOf(values.map((value) => (isLate(value) ? null : value)));
}

import type { IConstruct } from "constructs";
import type { Draft } from "../core/draft.ts";
import { canResolveLate, isLate } from "../values/late.ts";
import { checkSecretKeys, credentialKeys } from "../storage/bucket.ts";
import { archiveOf, sourceOf } from "./backup.ts";
import { defaultDatabase } from "./cluster.ts";
import type { PostgresArchive, PostgresProps } from "./props.ts";

/** Reports a restore that cannot succeed, or that would write into the backups that it reads. */
export function checkRestore(draft: Draft, name: string, props: PostgresProps): void {
  if (props.restore === undefined) return;
  const { from } = props.restore;
  const source = sourceOf(props);
  if (source === undefined) {
    draft.report("invalid-value", "restore.from", {
      message: "the database to restore from has no backups",
      fix: "Give it a valid backup property, and deploy that first",
    });
    return;
  }
  if ("version" in from && from.version !== props.version) {
    draft.report("invalid-value", "version", {
      message: `a backup of PostgreSQL ${String(from.version)} cannot be restored by version ${props.version}`,
      fix: `Use version ${String(from.version)}. To upgrade afterwards, remove restore and raise the version`,
    });
  }
  if ("database" in from && from.database !== (props.database ?? defaultDatabase)) {
    draft.report("invalid-value", "database", {
      message: `the backup has the database "${String(from.database)}", so apps would connect to a new, empty one`,
      fix: `Set database: "${String(from.database)}"`,
    });
  }
  const own = archiveOf(name, props);
  if (own !== undefined) checkOwnArchive(draft, { own, source }, props.backup?.folder !== undefined);
}

function checkOwnArchive(
  draft: Draft,
  { own, source }: Readonly<Record<"own" | "source", PostgresArchive>>,
  isNamed: boolean,
): void {
  // The default may be the source's folder, and the plugin checks only once, in a new database, that a folder is empty.
  if (!isNamed || isSameArchive(own, source)) {
    draft.report("invalid-value", "backup.folder", {
      message:
        "a restored database needs a backup folder of its own, or it could overwrite the backups that it came from",
      fix: "Set backup.folder to an unused folder, and keep it set when you remove restore",
    });
  }
  if (own.region === source.region) return;
  draft.report("invalid-value", "backup.region", {
    message: "backup and restore.from have different regions, but the plugin uses one region for both",
    fix: "Use the same region, or add backup after the restore, when you remove restore",
  });
}

/** Reports credentials that the pods cannot read, and late values that nothing resolves. */
export function checkBuckets(draft: Draft, construct: IConstruct, props: PostgresProps): void {
  const buckets = [
    ["backup", props.backup],
    ["restore.from", sourceOf(props)],
  ] as const;
  for (const [path, bucket] of buckets) {
    if (bucket === undefined) continue;
    for (const [property, value] of Object.entries(bucket)) {
      if (!isLate(value) || canResolveLate(construct)) continue;
      draft.report("late-outside-stack", `${path}.${property}`, {
        message: "this value comes from late(), so it is known only when Pulumi deploys the app",
        fix: "Pass a plain value, or deploy the construct with a Workload from keelson/stacks",
      });
    }
    if (bucket.credentials === "iam") continue;
    checkSecretKeys(draft, `${path}.credentials`, bucket.credentials, Object.values(credentialKeys));
  }
}

/** What tells one backup folder from another. */
export function folderOf({ endpoint, url, folder }: PostgresArchive): readonly unknown[] {
  return [endpoint, isLate(url) ? url : url.replace(/\/+$/, ""), folder];
}

function isSameArchive(one: PostgresArchive, other: PostgresArchive): boolean {
  const parts = folderOf(other);
  return folderOf(one).every((part, index) => part === parts[index]);
}

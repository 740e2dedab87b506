import { ApiObject } from "cdk8s";
import type { IConstruct } from "constructs";
import type { Draft } from "../core/draft.ts";
import { isSameArchive } from "./check-backup.ts";
import type { PostgresArchive } from "./props.ts";

interface Database extends IConstruct {
  readonly clusterName: string;
  readonly namespace: string | undefined;
  readonly archive: PostgresArchive | undefined;
}

/** Reports a backup folder that an earlier database of the app also writes to. */
export function checkSharedFolder(draft: Draft, database: Database, all: readonly Database[]): void {
  const { archive } = database;
  if (archive === undefined) return;
  const first = all.find((each) => each.archive !== undefined && isSameArchive(each.archive, archive));
  if (first === undefined || first === database) return;
  draft.report("invalid-value", "backup.folder", {
    message: `the database "${first.node.path}" also writes to the folder "${archive.folder}" at this URL, so each would overwrite the other's backups`,
    fix: "Give one of them another backup.to or backup.folder",
  });
}

/** Reports the app's Services that have the name of one that the operator creates for the database. */
export function checkServiceNames(draft: Draft, database: Database, all: readonly IConstruct[]): void {
  const names = ["rw", "ro", "r"].map((suffix) => `${database.clusterName}-${suffix}`);
  for (const each of all) {
    if (!ApiObject.isApiObject(each) || each.kind !== "Service" || !names.includes(each.name)) continue;
    if ((each.metadata.namespace ?? each.chart.namespace) !== database.namespace) continue;
    draft.report("duplicate-object", "name", {
      message: `the operator creates Service "${each.name}" for the database, and so does construct "${each.node.path}"`,
      fix: "Give one of them a different name",
    });
  }
}

import { ApiObject } from "cdk8s";
import type { IConstruct } from "constructs";
import { claimFolder } from "../core/claim-folder.ts";
import type { Draft } from "../core/draft.ts";
import { folderOf } from "./check-backup.ts";
import type { PostgresArchive } from "./props.ts";

interface Database extends IConstruct {
  readonly clusterName: string;
  readonly namespace: string | undefined;
  readonly archive: PostgresArchive | undefined;
}

/** Reports a backup folder that an earlier database of the app also writes to. */
export function checkSharedFolder(draft: Draft, database: Database): void {
  const { archive } = database;
  if (archive === undefined) return;
  const first = claimFolder(database, folderOf(archive));
  if (first === undefined) return;
  draft.report("invalid-value", "backup.folder", {
    message: `the database "${first.node.path}" also writes to the folder "${archive.folder}" at this URL, so each would overwrite the other's backups`,
    fix: "Give one of them another backup.to or backup.folder",
  });
}

/** Reports the app's Services that have the name of one that the operator creates for the database. */
export function checkServiceNames(draft: Draft, database: Database): void {
  const names = ["rw", "ro", "r"].map((suffix) => `${database.clusterName}-${suffix}`);
  for (const each of database.node.root.node.findAll()) {
    if (!ApiObject.isApiObject(each) || each.kind !== "Service" || !names.includes(each.name)) continue;
    if ((each.metadata.namespace ?? each.chart.namespace) !== database.namespace) continue;
    draft.report("duplicate-object", "name", {
      message: `the operator creates Service "${each.name}" for the database, and so does construct "${each.node.path}"`,
      fix: "Give one of them a different name",
    });
  }
}

// What stacks/guard/backup-locations.ts needs. The modules behind it are bundled, and ship as no files of their own.
export { podPartsOf } from "./values/manifest-fields.ts";
export { requireBackupScript, restoreScript } from "./workloads/volume-backup/scripts.ts";

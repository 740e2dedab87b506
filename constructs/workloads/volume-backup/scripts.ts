// The build replaces each call by its result, so the published constructs read no files.
import { shellFile } from "../../../internal/shell/shell-file.ts";

export function backupScript(): string {
  return shellFile(import.meta.url, "./backup.sh").script();
}

export function restoreScript(): string {
  return shellFile(import.meta.url, "./restore.sh").script();
}

export function requireBackupScript(): string {
  return shellFile(import.meta.url, "./require-backup.sh").script();
}

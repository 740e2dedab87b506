import type { HostWarning } from "../../bootstrap/host/operation.ts";
import type { Problem } from "../../internal/errors.ts";

/** The problem that doctor reports for a warning of a preview. Pure. */
export function problemOfWarning({ host: where, kind, message }: HostWarning): Problem {
  if (kind === "backup") return { code: "KEELSON_BACKUP_FAILED", where, message };
  const fix = "This is a warning. Fix the cause before it affects the node";
  return { code: "KEELSON_NODE_NOT_READY", where, message, fix };
}

import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Whether a folder is below the root of an npm, Yarn or pnpm workspace, which may hoist its packages. */
export function isInWorkspace(folder: string): boolean {
  const parent = dirname(folder);
  return parent !== folder && (isWorkspaceRoot(parent) || isInWorkspace(parent));
}

function isWorkspaceRoot(folder: string): boolean {
  if (existsSync(join(folder, "pnpm-workspace.yaml"))) return true;
  const manifest = join(folder, "package.json");
  // Not parsed, because a broken file of another project must not stop this one, and a wrong "yes" does no harm.
  return existsSync(manifest) && /"workspaces"\s*:/.test(readFileSync(manifest, "utf8"));
}

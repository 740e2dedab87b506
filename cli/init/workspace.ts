import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** The root of the npm, Yarn or pnpm workspace above a folder, which may hoist its packages. */
export function workspaceRoot(folder: string): string | undefined {
  const parent = dirname(folder);
  if (parent === folder) return undefined;
  return isWorkspaceRoot(parent) ? parent : workspaceRoot(parent);
}

function isWorkspaceRoot(folder: string): boolean {
  if (existsSync(join(folder, "pnpm-workspace.yaml"))) return true;
  const manifest = join(folder, "package.json");
  // Not parsed, because a broken file of another project must not stop this one, and a wrong "yes" does no harm.
  return existsSync(manifest) && /"workspaces"\s*:/.test(readFileSync(manifest, "utf8"));
}

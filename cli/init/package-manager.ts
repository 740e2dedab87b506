import { existsSync } from "node:fs";
import { join } from "node:path";
import { type PackageManager, packageManagers } from "./options.ts";
import type { ProjectFile } from "./template.ts";
import { workspaceRoot } from "./workspace.ts";

export const lockFiles = { npm: "package-lock.json", pnpm: "pnpm-lock.yaml", yarn: "yarn.lock" } as const;

/** The package manager whose lock file the project or its workspace has, or else the one that started keelson. */
export function detectPackageManager(folder: string): PackageManager {
  const hasLock = (root: string) => (name: PackageManager) => existsSync(join(root, lockFiles[name]));
  return (
    packageManagers.find(hasLock(folder)) ??
    packageManagers.find(hasLock(workspaceRoot(folder) ?? folder)) ??
    packageManagers.find((name) => process.env["npm_config_user_agent"]?.startsWith(`${name}/`)) ??
    "npm"
  );
}

/** What pnpm and Yarn need to install a project. npm ignores both files. */
export const packageManagerSettings: readonly ProjectFile[] = [
  [".yarnrc.yml", "# Only for Yarn: keelson does not support Plug'n'Play.\nnodeLinker: node-modules\n"],
  [
    "pnpm-workspace.yaml",
    "# Only for pnpm, which skips the install scripts of Pulumi's packages. They are not needed.\npackages: []\nstrictDepBuilds: false\n",
  ],
];

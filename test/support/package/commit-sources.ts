import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { cp, mkdtemp, readFile, realpath, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

const root = join(import.meta.dirname, "../../..");

/** False in a shallow clone that does not reach back to the commit. */
export async function hasCommit(commit: string): Promise<boolean> {
  return await promisify(execFile)("git", ["cat-file", "-e", `${commit}^{commit}`], { cwd: root }).then(
    () => true,
    () => false,
  );
}

/** Unpacks a commit into a new folder, with the npm packages that it locks. The paths in `present` come from this checkout. */
export async function sourcesOf(commit: string, present: readonly string[]): Promise<string> {
  const folder = await realpath(await mkdtemp(join(tmpdir(), "keelson-sources-")));
  const unpack = `git archive "$1" | tar -x -C "$2"`;
  await promisify(execFile)("sh", ["-c", unpack, "sh", commit, folder], { cwd: root });
  await installPackages(folder);
  // Programs of this checkout import the library from stacks/index.ts, which earlier commits call library.ts.
  if (existsSync(join(folder, "stacks/library.ts")))
    await writeFile(join(folder, "stacks/index.ts"), 'export * from "./library.ts";\n');
  for (const path of present) {
    await rm(join(folder, path), { recursive: true, force: true });
    await cp(join(root, path), join(folder, path), { recursive: true });
  }
  return folder;
}

/** A commit's provider bundle builds only with the packages that it locks. */
async function installPackages(folder: string): Promise<void> {
  const lockOf = async (checkout: string): Promise<string> => {
    const text = await readFile(join(checkout, "package-lock.json"), "utf8");
    // The lines before the first package have keelson's own version.
    return text.slice(text.indexOf('"node_modules/'));
  };
  if ((await lockOf(folder)) === (await lockOf(root))) {
    await symlink(join(root, "node_modules"), join(folder, "node_modules"));
    return;
  }
  const options = ["--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund"];
  await promisify(execFile)("npm", ["ci", ...options], { cwd: folder });
}

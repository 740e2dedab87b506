import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { chmod, cp, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { printToStderr } from "../stdio.ts";
import { readTool } from "./run-tool.ts";

/**
 * Copies the running keelson into a project as a tarball, and returns its specifier for package.json. Unlike a path or
 * a git URL, it installs on every computer and with every package manager, without credentials or a build.
 */
export async function vendorPackage(
  project: string,
  signal: AbortSignal,
  root = fileURLToPath(new URL("../..", import.meta.url)),
): Promise<string> {
  const isClone = existsSync(join(root, "scripts/build.ts"));
  if (isClone) {
    printToStderr("Building keelson from this clone, which takes a minute or two");
    await readTool(["npm", "run", "build"], root, signal);
  }
  const commit = await (isClone ? checkedOutCommit(root, signal) : installedCommit(root));
  const { name, content } = await pack(root, commit, signal);
  // Many commits have the same version, and package managers cache a tarball by its path.
  const digest = createHash("sha256").update(content).digest("hex").slice(0, 12);
  const path = `vendor/${name}-${digest}.tgz`;
  await mkdir(join(project, "vendor"), { recursive: true });
  await writeFile(join(project, path), content);
  return `file:${path}`;
}

/** Packs a copy without the scripts, because they would build the package again, from sources that it lacks. */
async function pack(
  root: string,
  commit: string | undefined,
  signal: AbortSignal,
): Promise<{ readonly name: string; readonly content: Buffer }> {
  const manifest = JSON.parse(await readFile(join(root, "package.json"), "utf8")) as {
    readonly version: string;
    readonly files: readonly string[];
  };
  const copy = await mkdtemp(join(tmpdir(), "keelson-pack-"));
  try {
    // The provider keeps its compile cache in the installed package.
    const filter = (path: string): boolean => basename(path) !== ".keelson";
    for (const path of [...manifest.files, "LICENSE", "README.md"])
      await cp(join(root, path), join(copy, path), { recursive: true, filter });
    // Installing does this too, and the same code is to have the same digest.
    await chmod(join(copy, "dist/cli/main.js"), 0o755);
    const packed = { ...manifest, scripts: undefined, ...(commit !== undefined && { gitHead: commit }) };
    await writeFile(join(copy, "package.json"), JSON.stringify(packed, undefined, 2));
    await readTool(["npm", "pack", "--loglevel=error", "--pack-destination=."], copy, signal);
    const name = `keelson-${manifest.version}`;
    return { name, content: await readFile(join(copy, `${name}.tgz`)) };
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

async function checkedOutCommit(root: string, signal: AbortSignal): Promise<string | undefined> {
  if (!existsSync(join(root, ".git"))) return undefined;
  return readTool(["git", "describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"], root, signal);
}

/** npm records the commit of a package that it has installed from git. */
async function installedCommit(root: string): Promise<string | undefined> {
  const path = join(root, "../.package-lock.json");
  if (!existsSync(path)) return undefined;
  const { packages } = JSON.parse(await readFile(path, "utf8")) as {
    readonly packages: Partial<Record<string, { readonly resolved?: string }>>;
  };
  return /^git.*#(\w+)$/.exec(packages["node_modules/keelson"]?.resolved ?? "")?.[1];
}

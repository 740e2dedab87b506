import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { cp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { sourcesOf } from "../../../test/support/package/commit-sources.ts";
import { PackedLibrary } from "../../../test/support/package/packed-library.ts";
import { repositoryFiles } from "../../gates/repository-files.ts";
import { root } from "./rivals.ts";

/** It is inside the checkout, where the package finds its peer dependencies. */
const project = join(root, ".keelson/bench");
const installed = "node_modules/keelson";
const packedSources = /^(?!docs\/|examples\/|test\/|scripts\/bench|[^/]+\.md$)/;

/** The script of the packed `keelson` command. It exists after `packedProgram`. */
export const packedCommand = join(project, installed, "dist/cli/main.js");

/**
 * Copies a program's folder into a project that has installed the packed package, and returns the copy, which
 * replaces any earlier one. The program must import keelson by its name. The package is built again only if its sources
 * have changed.
 */
export async function packedProgram(name: string, parent = "scripts/bench"): Promise<string> {
  const sources = JSON.stringify([...repositoryFiles(root, packedSources)]);
  await installOnce(project, createHash("sha256").update(sources).digest("hex"), () => PackedLibrary.make());
  return copyProgram(project, name, parent);
}

/** Like `packedProgram`, with the package of an earlier commit. */
export async function earlierProgram(name: string, commit: string): Promise<string> {
  const id = execFileSync("git", ["rev-parse", commit], { cwd: root, encoding: "utf8" }).trim();
  const earlier = `${project}-earlier`;
  await installOnce(earlier, id, async () => {
    const sources = await sourcesOf(id, []);
    try {
      return await PackedLibrary.make(sources);
    } finally {
      await rm(sources, { recursive: true });
    }
  });
  return copyProgram(earlier, name, "scripts/bench");
}

/** Points a project's Pulumi.yaml at the packed provider. */
export function usePackedProvider(path: string, installedIn = project): Promise<void> {
  const provider = join(installedIn, installed, "dist/stacks/provider/bin");
  return edit(path, (text) => text.replace(/(?<=path: ).*\/provider\/bin$/m, provider));
}

async function copyProgram(to: string, name: string, parent: string): Promise<string> {
  const folder = join(to, name);
  await rm(folder, { recursive: true, force: true });
  await cp(join(root, parent, name), folder, { recursive: true });
  // The programs of tests import the sources.
  await edit(join(folder, "index.ts"), (text) =>
    text.replaceAll(/"(?:\.\.\/)+(constructs|stacks)\/index\.ts"/g, '"keelson/$1"'),
  );
  const settings = join(folder, "Pulumi.yaml");
  if (existsSync(settings)) await usePackedProvider(settings, to);
  return folder;
}

/** `version` tells the package's sources from others. */
async function installOnce(to: string, version: string, pack: () => Promise<PackedLibrary>): Promise<void> {
  const folder = join(to, installed);
  const stamp = join(folder, `.sources-${version}`);
  if (existsSync(stamp)) return;
  process.stderr.write("Packing keelson\n");
  const library = await pack();
  try {
    await rm(folder, { recursive: true, force: true });
    await mkdir(folder, { recursive: true });
    execFileSync("tar", ["-xzf", library.tarball, "-C", folder, "--strip-components=1"]);
  } finally {
    await library.remove();
  }
  // The repository's scripts run Node with this condition, and the package has no sources.
  await edit(join(folder, "package.json"), (text) => text.replaceAll(/^ *"keelson-source":.*\n/gm, ""));
  // Without a manifest of its own, the project would resolve "keelson" to the checkout.
  await writeFile(join(to, "package.json"), '{ "private": true, "type": "module" }\n');
  await writeFile(stamp, "");
}

async function edit(path: string, change: (text: string) => string): Promise<void> {
  await writeFile(path, change(await readFile(path, "utf8")));
}

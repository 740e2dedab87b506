import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { cp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { PackedLibrary } from "../../../test/support/package/packed-library.ts";
import { repositoryFiles } from "../../gates/repository-files.ts";
import { root } from "./rivals.ts";

/** It is inside the checkout, where the package finds its peer dependencies. */
const project = join(root, ".keelson/bench");
const installed = join(project, "node_modules/keelson");
const packedSources = /^(?!docs\/|examples\/|test\/|scripts\/bench|[^/]+\.md$)/;

/** The script of the packed `keelson` command. It exists after `packedProgram`. */
export const packedCommand = join(installed, "dist/cli/main.js");

/**
 * Copies a program's folder into a project that has installed the packed package, and returns the copy, which
 * replaces any earlier one. The program must import keelson by its name. The package is built again only if its sources
 * have changed.
 */
export async function packedProgram(name: string, parent = "scripts/bench"): Promise<string> {
  await installIfChanged();
  const folder = join(project, name);
  await rm(folder, { recursive: true, force: true });
  await cp(join(root, parent, name), folder, { recursive: true });
  // The programs of tests import the sources.
  await edit(join(folder, "index.ts"), (text) =>
    text.replaceAll(/"(?:\.\.\/)+(constructs|stacks)\/index\.ts"/g, '"keelson/$1"'),
  );
  const settings = join(folder, "Pulumi.yaml");
  if (existsSync(settings)) await usePackedProvider(settings);
  return folder;
}

/** Points a project's Pulumi.yaml at the packed provider. */
export function usePackedProvider(path: string): Promise<void> {
  return edit(path, (text) =>
    text.replace(/(?<=path: ).*\/provider\/bin$/m, join(installed, "dist/stacks/provider/bin")),
  );
}

async function installIfChanged(): Promise<void> {
  const sources = JSON.stringify([...repositoryFiles(root, packedSources)]);
  const stamp = join(installed, `.sources-${createHash("sha256").update(sources).digest("hex")}`);
  if (existsSync(stamp)) return;
  process.stderr.write("Packing keelson\n");
  const library = await PackedLibrary.make();
  try {
    await rm(installed, { recursive: true, force: true });
    await mkdir(installed, { recursive: true });
    execFileSync("tar", ["-xzf", library.tarball, "-C", installed, "--strip-components=1"]);
  } finally {
    await library.remove();
  }
  // The repository's scripts run Node with this condition, and the package has no sources.
  await edit(join(installed, "package.json"), (text) => text.replaceAll(/^ *"keelson-source":.*\n/gm, ""));
  // Without a manifest of its own, the project would resolve "keelson" to the checkout.
  await writeFile(join(project, "package.json"), '{ "private": true, "type": "module" }\n');
  await writeFile(stamp, "");
}

async function edit(path: string, change: (text: string) => string): Promise<void> {
  await writeFile(path, change(await readFile(path, "utf8")));
}

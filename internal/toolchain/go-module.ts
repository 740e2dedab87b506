import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { type AnyArtifact, type Artifact, downloadedVersionOf } from "./artifact.ts";
import { officialSites } from "./settings.ts";

const modules = fileURLToPath(new URL("./modules/", import.meta.url));

/** The Go modules of tools that only tests use. They exist in a checkout, but not in the package. */
const testModules = fileURLToPath(new URL("../../test/tools/modules/", import.meta.url));

/** The folder of a Go module. It may not exist: see `hasModule`. */
export function moduleDirectory(name: string): string {
  const forTests = join(testModules, name);
  return existsSync(forTests) ? forTests : join(modules, name);
}

/** The folder of a built artifact below `artifacts` in the cache. The name changes whenever the recipe does. */
export async function artifactFolder(artifact: AnyArtifact): Promise<string> {
  const { name, version, target } = artifact;
  return `${name}/${version}-${target.os}-${target.arch}-${await recipeDigest(artifact)}`;
}

/** Where an official download is kept, below `artifacts` of the cache. It depends on no Go module and no mirror. */
export function upstreamFolder(artifact: AnyArtifact): string {
  const { name, target, files, download } = artifact;
  const recipe = JSON.stringify({ files, download: download?.(officialSites, target) });
  const digest = createHash("sha256").update(recipe).digest("hex").slice(0, 12);
  return `${name}/${downloadedVersionOf(artifact)}-${target.os}-${target.arch}-${digest}`;
}

/** Whether keelson has a Go module to build the artifact from. A Kubernetes patch that it does not list has none. */
export function hasModule({ build }: Artifact): boolean {
  return existsSync(moduleDirectory(build.module));
}

/** A digest of an artifact's recipe and its Go module's files, as twelve hex digits. */
export async function recipeDigest(artifact: AnyArtifact): Promise<string> {
  if ("wheel" in artifact) return artifact.wheel.sha256.slice(0, 12);
  const { name, version, target, files, condaForge } = artifact;
  // The estimated build time does not affect the result.
  const build = { ...artifact.build, minutes: undefined };
  const hash = createHash("sha256").update(
    JSON.stringify({ name, version, target, files, build, condaForge }),
  );
  const directory = moduleDirectory(build.module);
  const sources = hasModule(artifact) ? await readdir(directory, { recursive: true }) : [];
  for (const file of sources.sort()) {
    if (!/^go\.(mod|sum)$|\.go$/.test(basename(file))) continue;
    hash.update(file).update(await readFile(join(directory, file)));
  }
  return hash.digest("hex").slice(0, 12);
}

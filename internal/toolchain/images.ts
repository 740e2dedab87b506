import { createHash } from "node:crypto";
import { mkdir, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { KeelsonError } from "../errors.ts";
import { type Arch, forHosts } from "./artifact.ts";
import { baseLayer, baseLayerRecipe } from "./source-build/base-layer.ts";
import { cachedFile } from "./cached-file.ts";
import { certificatesLayer, certificatesLayerRecipe } from "./source-build/certificates-layer.ts";
import { recipeDigest } from "./go-module.ts";
import type { ImageRecipe } from "./image-recipes.ts";
import { withLock } from "./lock.ts";
import { composeImage, mediaTypes, writeArchive, writeLayer } from "./oci.ts";
import type { Image, Layer } from "./oci.ts";
import { blobsDirectory, pinnedDigest, pullImage } from "./registry/pull.ts";
import { resolveArtifact } from "./resolve.ts";
import type { Toolchain } from "./settings.ts";
import type { TarEntry } from "./tar.ts";
import type { FileDigest } from "./verify.ts";

/** An OCI archive to write, for `ctr images import`. */
interface ArchiveTarget {
  readonly path: string;
  readonly arch: Arch;
}

/** An image of a registry as an archive in the cache, which bundles of all versions share. Throws as `pullImage` does. */
export async function pulledArchive(name: string, arch: Arch, toolchain: Toolchain): Promise<FileDigest> {
  const digest = await pinnedDigest(name, toolchain);
  const key = createHash("sha256").update([name, digest, arch].join()).digest("hex").slice(0, 12);
  const path = join(toolchain.cache, "images", `pulled-${key}.tar`);
  const pull = async (): Promise<void> => {
    await writeArchive({ [name]: await pullImage(name, toolchain, arch) }, path);
  };
  return await cachedFile(path, toolchain, () => withPullLock(name, toolchain, pull));
}

/** Runs work that pulls an image, one at a time since pulls share their blobs; these are removed when it has succeeded. */
export function withPullLock<T>(name: string, toolchain: Toolchain, work: () => Promise<T>): Promise<T> {
  const { cache, progress, signal } = toolchain;
  const pull = async (): Promise<T> => {
    const result = await work();
    await rm(blobsDirectory(toolchain), { recursive: true, force: true });
    return result;
  };
  const options = { onWait: progress, ...(signal && { signal }) };
  return withLock(join(cache, "locks", "pull.lock"), `pull ${name}`, pull, options);
}

/** Composes images of built binaries into one archive, in which they share their base layer. */
export async function writeBuiltArchive(
  recipes: readonly ImageRecipe[],
  { path, arch }: ArchiveTarget,
  toolchain: Toolchain,
  compose: typeof composeFromSource = composeFromSource,
): Promise<void> {
  const blobs = `${path}.blobs`;
  await mkdir(blobs, { recursive: true });
  try {
    const images: Record<string, Image> = {};
    for (const recipe of recipes) images[recipe.name] = await compose(recipe, { arch, blobs }, toolchain);
    await writeArchive(images, path);
  } finally {
    await rm(blobs, { recursive: true, force: true });
  }
}

/** A digest of a built image's inputs, as twelve hex digits. */
export async function imageDigest({ artifact, ...rest }: ImageRecipe, arch: Arch = "amd64"): Promise<string> {
  const text = JSON.stringify({
    ...rest,
    base: rest.hasBase ? baseLayerRecipe(arch) : undefined,
    certificates: certificatesLayerRecipe(),
    artifact: await recipeDigest(forHosts(artifact, arch)),
    arch,
    layer: mediaTypes.layer,
  });
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}

/** Composes an image of built binaries; its own layer is kept in the folder `blobs`. */
export async function composeFromSource(
  recipe: ImageRecipe,
  { arch, blobs }: { readonly arch: Arch; readonly blobs: string },
  toolchain: Toolchain,
): Promise<Image> {
  const resolved = await resolveArtifact(forHosts(recipe.artifact, arch), { ...toolchain, origin: "build" });
  const layers: Layer[] = [
    ...(recipe.hasBase ? [await baseLayer(toolchain, arch)] : []),
    await certificatesLayer(toolchain),
  ];
  const entries: TarEntry[] = [{ kind: "directory", path: "tmp", mode: 0o1777 }];
  const folders = new Set<string>();
  for (const [program, path] of Object.entries(recipe.programs)) {
    const file = resolved.files[program];
    if (file === undefined)
      throw new KeelsonError(
        "KEELSON_INTERNAL",
        `Cannot build image "${recipe.name}": the binary "${program}" is missing`,
      );
    for (const folder of parents(path)) {
      if (folders.has(folder)) continue;
      folders.add(folder);
      entries.push({ kind: "directory", path: folder });
    }
    entries.push({ kind: "file", path, from: file.path, size: file.size, mode: 0o755 });
  }
  layers.push(await writeLayer(entries, join(blobs, `${await imageDigest(recipe, arch)}.layer`)));
  return composeImage(layers, recipe.config, arch);
}

function parents(path: string): readonly string[] {
  const folder = dirname(path);
  return folder === "." ? [] : [...parents(folder), folder];
}

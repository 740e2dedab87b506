import { createHash } from "node:crypto";
import { KeelsonError } from "../../errors.ts";
import { downloadedVersionOf } from "../artifact.ts";
import { builtExtraImage } from "./built-entries.ts";
import { type BundleBinary, placeholderFile, bundleBinaries } from "./contents.ts";
import { type BundleEntry, createBinary, neededBy, type BundleSpec } from "./entry.ts";
import type { BundleFile, UpstreamFile, UpstreamImage } from "./bundle.ts";
import { extraImageRecipe, type ImageRecipe, imageRecipes } from "../image-recipes.ts";
import { pulledArchive, withPullLock } from "../images.ts";
import { linkOrCopy } from "../link.ts";
import { pinnedChecksum } from "../official-downloads.ts";
import { parseName, pinnedDigest } from "../registry/pull.ts";
import type { Toolchain } from "../settings.ts";

/**
 * The files of a bundle of official releases. Only checksum lists and manifests are fetched, and only where no digest is
 * pinned. An extra image that no registry has is built.
 *
 * @throws KeelsonError KEELSON_DOWNLOAD_FAILED
 */
export function upstreamEntries(wanted: BundleSpec, toolchain: Toolchain): Promise<readonly BundleEntry[]> {
  const { release, arch, extraImages } = wanted;
  const programs = neededBy(wanted, bundleBinaries(release, arch));
  const images = neededBy(wanted, imageRecipes(release));
  return Promise.all([
    ...programs.map((program) => programEntry(program, wanted, toolchain)),
    ...images.map((recipe) => imageEntry(shortName(recipe.name), recipe, wanted, toolchain)),
    ...extraImages.map((name) => {
      const recipe = extraImageRecipe(name);
      return recipe.isPublic ? imageEntry(name, recipe, wanted, toolchain) : builtExtraImage(name, wanted);
    }),
  ]);
}

async function programEntry(
  program: BundleBinary,
  wanted: BundleSpec,
  toolchain: Toolchain,
): Promise<BundleEntry> {
  const { pin, upstream } = await locate(program, toolchain);
  const { member } = upstream;
  const sha256 = member === undefined ? upstream.sha256 : derive(upstream.sha256, wanted.arch, member);
  const create = createBinary(program, wanted);
  const version = downloadedVersionOf(program.artifact);
  return {
    file: { ...placeholderFile(program), version, source: "download", sha256, upstream },
    pin,
    create:
      "image" in upstream
        ? (path, used) => withPullLock(upstream.image, used, () => create(path, used))
        : create,
  };
}

async function locate(
  { artifact, file }: BundleBinary,
  toolchain: Toolchain,
): Promise<{ readonly pin: string; readonly upstream: UpstreamFile | UpstreamImage }> {
  const download = artifact.download?.(toolchain.places, artifact.target);
  const member = download?.kind === "files" ? undefined : download?.members[file];
  const inside = member === undefined ? {} : { member };
  if (download?.kind === "image") {
    const { image } = download;
    return { pin: image, upstream: { image, sha256: await pinnedDigest(image, toolchain), ...inside } };
  }
  const checked = download?.kind === "files" ? download.files[file] : download?.archive;
  if (checked === undefined)
    throw new KeelsonError(
      "KEELSON_INTERNAL",
      `Cannot prepare the binary "${file}" for the hosts: keelson knows no official download URL for it`,
    );
  const { name, sha256 } = await pinnedChecksum(checked, artifact, toolchain);
  return { pin: name, upstream: { url: checked.url, sha256, ...inside } };
}

async function imageEntry(
  name: string,
  { name: image, role }: ImageRecipe,
  { arch }: BundleSpec,
  toolchain: Toolchain,
): Promise<BundleEntry> {
  const sha256 = await pinnedDigest(image, toolchain);
  const file: BundleFile = {
    name,
    kind: "images",
    path: `images/${name}-${sha256.slice(0, 12)}.tar`,
    version: versionOf(image),
    source: "download",
    size: 0,
    sha256,
    role,
    images: [image],
    upstream: { image, sha256 },
  };
  const create: BundleEntry["create"] = async (path, used) => {
    await linkOrCopy((await pulledArchive(image, arch, used)).path, path);
  };
  return { file, pin: image, create };
}

/** `calico-node` of `quay.io/calico/node:v3`; `coredns` of `registry.k8s.io/coredns/coredns:v1`. */
function shortName(image: string): string {
  return [...new Set(parseName(image).repository.split("/"))].join("-");
}

function versionOf(image: string): string {
  return parseName(image).reference.replace(/^v/, "");
}

function derive(...parts: readonly string[]): string {
  return createHash("sha256").update(parts.join("\n")).digest("hex");
}

import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { rename } from "node:fs/promises";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { minorOf } from "../../../clusters/kubernetes-versions.ts";
import { KeelsonError } from "../../errors.ts";
import { type Arch, downloadedVersionOf } from "../artifact.ts";
import type { ArtifactRecord, Bundle, BundleFile, BundleImages } from "../bundle/bundle.ts";
import { belowMinimum, bundleBinaries, digestOf } from "../bundle/contents.ts";
import { cachedFile } from "../cached-file.ts";
import {
  type ExtraImage,
  extraImageRecipe,
  imageNames,
  imageRecipes,
  isBuildable,
} from "../image-recipes.ts";
import { type Descriptor, type Image, readBlob, writeArchive } from "../oci.ts";
import type { Toolchain } from "../settings.ts";
import type { HostRelease } from "../versions.ts";
import { patchAmong } from "./earlier-images.ts";
import { type Contents, damaged, hexOf, type HostContents, type StoredFile } from "./format.ts";
import type { AirGapBundle } from "./read.ts";
import { verifyOnce } from "./trust.ts";

/** What the hosts of one architecture in a cluster need. */
export interface WantedHost {
  readonly release: HostRelease;
  readonly arch: Arch;
  readonly extraImages: readonly ExtraImage[];
  readonly preloadImages: boolean;
}

/** The default Kubernetes version of the releases whose bundles do not record theirs. */
const unrecordedDefault = "1.35.12";

type Stored = Omit<StoredFile, "isExtra">;

/**
 * Verifies an air-gap bundle, and describes what it has for a host. Files are copied to the cache when they are prepared.
 *
 * @throws KeelsonError KEELSON_CHECKSUM_MISMATCH, or KEELSON_ARTIFACT_UNAVAILABLE if it lacks something
 */
export async function hostBundleIn(
  airGap: AirGapBundle,
  wanted: WantedHost,
  toolchain: Toolchain,
): Promise<{ readonly bundle: Bundle; readonly record: ArtifactRecord }> {
  const { release, arch, preloadImages } = wanted;
  await verifyOnce(airGap, toolchain);
  const { origin, digests, files: own } = hostContents(airGap, wanted);
  const stored = [...own, ...(preloadImages ? appImages(airGap, own, arch) : [])];
  const packages = packagesIn(airGap, arch);
  const byPath = new Map(
    [...stored, ...(packages ? [packages.file] : [])].map((file) => [pathOf(file), file]),
  );
  // Local machines download from the folders below `bundles`. Files are named by digest, so all air-gap bundles share one.
  const directory = join(toolchain.cache, "bundles", `air-gap-${arch}`);
  const prepare = async (files: readonly BundleFile[]): Promise<readonly BundleFile[]> => {
    const prepared: BundleFile[] = [];
    for (const file of files) {
      const path = join(directory, file.path);
      const { size, sha256 } = await cachedFile(path, toolchain, async () => {
        toolchain.progress(`Extracting ${file.name} from ${airGap.layout.path}`);
        await extract(airGap, byPath.get(file.path) ?? file, arch, path);
      });
      prepared.push({ ...file, size, sha256 });
    }
    return prepared;
  };
  const files = stored.map(describe);
  const bundle: Bundle = {
    kubernetes: release.kubernetes,
    arch,
    origin,
    directory,
    files,
    prepare,
    digest: digestOf(files),
    images: imageNamesIn(airGap.contents, release),
    ...(packages && { packages: { os: packages.os, file: describe(packages.file) } }),
  };
  return { bundle, record: { origin, digests } };
}

/**
 * The binaries and images of a Kubernetes version, with the wanted extra images only. They may be other patches than
 * this release ships, so that the bundles that users have stay usable.
 *
 * @throws KeelsonError KEELSON_ARTIFACT_UNAVAILABLE if the air-gap bundle lacks any of them
 */
export function hostContents(
  { layout, contents }: AirGapBundle,
  { release, arch, extraImages }: Omit<WantedHost, "preloadImages">,
): HostContents {
  const lacks = (state: string, fix: string): KeelsonError =>
    new KeelsonError("KEELSON_ARTIFACT_UNAVAILABLE", `Cannot use bundle "${layout.path}": ${state}`, { fix });
  const found = contents.hosts.find((each) => each.kubernetes === release.kubernetes && each.arch === arch);
  if (found === undefined) {
    const others = contents.hosts.map((each) => `${each.kubernetes} for ${each.arch}`).join(", ");
    const archs = [...new Set([...contents.hosts.map((each) => each.arch), arch])].join();
    throw lacks(
      `it does not have Kubernetes ${release.kubernetes} for ${arch}${others && `, only ${others}`}`,
      `Create it again with \`keelson bundle create --kubernetes ${release.kubernetes} --arch ${archs}\``,
    );
  }
  if (!hasMinorsOf(release, found)) {
    throw lacks(
      `it was created by keelson ${contents.keelson}, which installs other binaries and images than this release`,
      "Run the project that the bundle contains, or create the bundle again with this release",
    );
  }
  const tooOld = belowMinimum(release, found.files);
  if (tooOld.length > 0) throw lacks(`it has ${tooOld.join(", and ")}`, "Create it again from this program");
  const expected = extraImages.filter((name) => found.origin === "upstream" || isBuildable(name));
  const missing = expected
    .map((name) => extraImageRecipe(name).name)
    .filter((image) => patchAmong(imagesOf(found), image) === undefined);
  if (missing.length > 0)
    throw lacks(`it does not have the images ${missing.join(", ")}`, "Create it again from this program");
  const isWanted = ({ isExtra, name }: StoredFile): boolean =>
    !isExtra || extraImages.some((each) => each === name);
  return { ...found, files: found.files.filter(isWanted) };
}

/** The version of a new cluster that names none: the default when the bundle was created, or else its first version. */
export function defaultVersionIn({
  hosts,
  defaultKubernetes = unrecordedDefault,
}: AirGapBundle["contents"]): string {
  const found = hosts.find(({ kubernetes }) => kubernetes === defaultKubernetes) ?? hosts[0];
  return found?.kubernetes ?? defaultKubernetes;
}

/** The names that manifests and kubeadm use on a cluster that installs from the bundle. */
export function imageNamesIn({ hosts }: Contents, release: HostRelease): BundleImages {
  const available = hosts.filter(({ kubernetes }) => kubernetes === release.kubernetes).flatMap(imagesOf);
  return imageNames(release, (name) => patchAmong(available, name) ?? name);
}

function hasMinorsOf(release: HostRelease, found: HostContents): boolean {
  const { arch, origin, files } = found;
  return (
    imageRecipes(release).every(({ name }) => patchAmong(imagesOf(found), name) !== undefined) &&
    bundleBinaries(release, arch).every(({ file, artifact }) => {
      const minor = minorOf(origin === "build" ? artifact.version : downloadedVersionOf(artifact));
      return files.some(({ name, version }) => name === file && minorOf(version) === minor);
    })
  );
}

function imagesOf({ files }: HostContents): readonly string[] {
  return files.flatMap(({ images = [] }) => images);
}

/** The names of the images among these files that every node gets. */
export function nodeImages(files: readonly Stored[]): readonly string[] {
  return files.flatMap(({ role, images = [] }) => (role === "node" ? images : []));
}

function appImages(
  { contents, images }: AirGapBundle,
  own: readonly Stored[],
  arch: Arch,
): readonly Stored[] {
  const present = new Set(nodeImages(own));
  return contents.appImages
    .filter((name) => !present.has(name))
    .map((name) => ({
      name,
      kind: "images",
      version: name.slice(name.lastIndexOf(":") + 1),
      source: "download",
      size: 0,
      sha256: createHash("sha256")
        .update([name, images.get(name)?.digest, arch].join())
        .digest("hex"),
      role: "node",
      images: [name],
      isApp: true,
    }));
}

function packagesIn({ contents }: AirGapBundle, arch: Arch): { os: string; file: Stored } | undefined {
  const found = contents.packages.find((each) => each.arch === arch);
  if (found === undefined) return undefined;
  const { os, blob } = found;
  const content = { blob, size: blob.size, sha256: hexOf(blob.digest) };
  return {
    os,
    file: { name: "packages", kind: "packages", version: os, source: "download", role: "node", ...content },
  };
}

function describe(file: Stored & Partial<StoredFile>): BundleFile {
  const { blob: _blob, isExtra: _isExtra, ...described } = file;
  return { ...described, path: pathOf(file) };
}

function pathOf({ blob, sha256, images = [] }: Stored): string {
  if (blob !== undefined) return `files/${hexOf(blob.digest)}`;
  // Two tags of one upstream image have the same digest, but their archives differ.
  return `images/${createHash("sha256")
    .update([sha256, ...images].join())
    .digest("hex")}.tar`;
}

async function extract(
  airGap: AirGapBundle,
  { blob, images = [] }: Stored,
  arch: Arch,
  path: string,
): Promise<void> {
  if (blob !== undefined) {
    await pipeline(readBlob(airGap.layout.blob(blob)), createWriteStream(`${path}.tmp`));
    await rename(`${path}.tmp`, path);
    return;
  }
  const named: Record<string, Image> = {};
  for (const name of images) named[name] = await airGap.layout.image(await manifestOf(airGap, name, arch));
  await writeArchive(named, path);
}

async function manifestOf({ layout, images }: AirGapBundle, name: string, arch: Arch): Promise<Descriptor> {
  const root = images.get(name);
  const manifests = root && ((await layout.json(root)).manifests ?? [root]);
  const found = manifests?.find(({ platform }) => platform?.os === "linux" && platform.architecture === arch);
  if (found === undefined) throw damaged(layout.path, `the image "${name}" is missing for ${arch}`);
  return found;
}

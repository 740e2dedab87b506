import { stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { namesIn } from "../../internal/machines/records.ts";
import { type AnyArtifact, type Arch, architectures } from "../../internal/toolchain/artifact.ts";
import { currentArtifacts } from "../../internal/toolchain/current-artifacts.ts";
import { baseLayerRecipe } from "../../internal/toolchain/source-build/base-layer.ts";
import { builtEntries } from "../../internal/toolchain/bundle/built-entries.ts";
import { bundleFolder } from "../../internal/toolchain/bundle/contents.ts";
import { certificatesLayerRecipe } from "../../internal/toolchain/source-build/certificates-layer.ts";
import { extraImageNames } from "../../internal/toolchain/image-recipes.ts";
import { artifactFolder, upstreamFolder } from "../../internal/toolchain/go-module.ts";
import { kubernetesVersions, releaseOf } from "../../internal/toolchain/versions.ts";

/**
 * The names of keelson's own cache entries; anything else is left alone. Interrupted runs leave names that end in
 * `.tmp`.
 */
const cacheNames = {
  artifact: /-(linux|darwin)-(amd64|arm64)-[0-9a-f]{12}(\.tmp)?$/,
  layer: /^[0-9a-f]{12}(\.root)?$/,
  bundle: /^\d+\.\d+\.\d+-(amd64-|arm64-)?[0-9a-f]{12}(\.tmp)?$/,
  image: /^[a-z-]+-[0-9a-f]{12}\.tar(\.json|\.blobs)?$/,
  tools: /^[0-9a-f]{12}$/,
};

/**
 * Lists the artifacts, bundles and images in the cache that this keelson version no longer uses.
 *
 * @param keep further artifacts that are still in use, such as the tools of the tests
 */
export async function staleArtifacts(
  cache: string,
  keep: readonly AnyArtifact[] = [],
): Promise<readonly string[]> {
  const artifacts = architectures.flatMap((arch) =>
    [...currentArtifacts(), ...keep].map((artifact) => withArch(artifact, arch)),
  );
  const folders = [...(await Promise.all(artifacts.map(artifactFolder))), ...artifacts.map(upstreamFolder)];
  const layers = architectures.map((arch) => baseLayerRecipe(arch));
  const bundles = await currentBundles();
  const ofBundles = [...bundles].map(([folder, archives]) =>
    staleArchives(join(cache, "bundles", folder), archives),
  );
  return [
    ...(await unusedEntries(join(cache, "artifacts/base-layer"), cacheNames.layer, layers)),
    ...(await unusedEntries(join(cache, "artifacts/certificates-layer"), cacheNames.layer, [
      certificatesLayerRecipe(),
    ])),
    ...(await staleFolders(join(cache, "artifacts"), folders)),
    ...(await unusedEntries(join(cache, "bundles"), cacheNames.bundle, [...bundles.keys()])),
    ...(await unusedEntries(join(cache, "images"), cacheNames.image, [])),
    ...(await staleTools(cache, folders)),
    ...(await Promise.all(ofBundles)).flat(),
  ];
}

function withArch(artifact: AnyArtifact, arch: Arch): AnyArtifact {
  return { ...artifact, target: { ...artifact.target, arch } };
}

function withRecord(name: string): readonly string[] {
  return [name, `${name}.json`];
}

/** The folders of this version's bundles, each with the image archives that it may have if it is built. */
async function currentBundles(): Promise<ReadonlyMap<string, readonly string[] | undefined>> {
  const bundles = new Map<string, readonly string[] | undefined>();
  for (const release of kubernetesVersions.map(releaseOf)) {
    for (const arch of architectures) {
      const entries = await builtEntries({
        release,
        arch,
        role: "controlPlane",
        extraImages: extraImageNames,
      });
      bundles.set(
        await bundleFolder(release, arch, "build"),
        entries.map(({ file }) => basename(file.path)),
      );
      bundles.set(await bundleFolder(release, arch, "upstream"), undefined);
    }
  }
  return bundles;
}

async function staleFolders(artifacts: string, wanted: readonly string[]): Promise<readonly string[]> {
  const names = (await namesIn(artifacts)).filter((name) => !name.endsWith("-layer"));
  const kept = (name: string): readonly string[] =>
    wanted.filter((folder) => folder.startsWith(`${name}/`)).map((folder) => folder.slice(name.length + 1));
  const found = names.map((name) => unusedEntries(join(artifacts, name), cacheNames.artifact, kept(name)));
  return (await Promise.all(found)).flat();
}

/** Folders of linked Pulumi binaries that contain no binary of this keelson version. */
async function staleTools(cache: string, wanted: readonly string[]): Promise<readonly string[]> {
  const folders = await unusedEntries(join(cache, "pulumi"), cacheNames.tools, []);
  const present = (await Promise.all(wanted.map((folder) => sizes(join(cache, "artifacts", folder))))).flat();
  const isStale = async (folder: string): Promise<boolean> =>
    (await sizes(folder)).every((file) => !present.includes(file));
  const verdicts = await Promise.all(folders.map(isStale));
  return folders.filter((_, index) => verdicts[index]);
}

/** Images from earlier recipes inside a bundle that is still current. */
async function staleArchives(
  bundle: string,
  wanted: readonly string[] | undefined,
): Promise<readonly string[]> {
  return wanted === undefined
    ? []
    : await unusedEntries(join(bundle, "images"), cacheNames.image, wanted.flatMap(withRecord));
}

/** Files by name and size. */
async function sizes(folder: string): Promise<readonly string[]> {
  const names = await namesIn(folder);
  return await Promise.all(
    names.map(async (name) => `${name} ${String((await stat(join(folder, name))).size)}`),
  );
}

async function unusedEntries(
  folder: string,
  pattern: RegExp,
  wanted: readonly string[],
): Promise<readonly string[]> {
  const names = await namesIn(folder);
  return names
    .filter((name) => pattern.test(name) && !wanted.includes(name))
    .map((name) => join(folder, name));
}

import { createHash } from "node:crypto";
import { KeelsonError } from "../../errors.ts";
import { belowMinimum, placeholderFile, bundleBinaries } from "./contents.ts";
import { type BundleEntry, createBinary, neededBy, type BundleSpec } from "./entry.ts";
import type { BundleFile } from "./bundle.ts";
import { recipeDigest } from "../go-module.ts";
import {
  type ExtraImage,
  extraImageRecipe,
  type ImageRecipe,
  imageRecipes,
  isBuildable,
} from "../image-recipes.ts";
import { imageDigest, writeBuiltArchive } from "../images.ts";

const archives = [
  { role: "node", name: "node-images" },
  { role: "controlPlane", name: "control-plane-images" },
] as const;

/**
 * The files of a bundle that is built from source. There is one image archive per role, and one per extra image.
 *
 * @throws KeelsonError KEELSON_ARTIFACT_UNAVAILABLE if the cluster asks for a later patch than can be built
 */
export function builtEntries(wanted: BundleSpec): Promise<readonly BundleEntry[]> {
  const { release, arch, extraImages } = wanted;
  const tooOld = belowMinimum(release, bundleBinaries(release).map(placeholderFile));
  if (tooOld.length > 0) {
    throw new KeelsonError(
      "KEELSON_ARTIFACT_UNAVAILABLE",
      `Cannot build the hosts' binaries from source: keelson can build only ${tooOld.join(", and only ")}`,
      { fix: 'Set artifacts.origin to "upstream" to use the official downloads, or remove that minimum' },
    );
  }
  const programs = neededBy(wanted, bundleBinaries(release, arch)).map(async (program) => ({
    file: placeholderFile(program),
    pin: `build/${program.file}-${await recipeDigest(program.artifact)}`,
    create: createBinary(program, wanted),
  }));
  const images = neededBy(wanted, archives).map(({ name, role }) => {
    const recipes = imageRecipes(release).filter((recipe) => recipe.role === role);
    return archiveEntry({ name, role, version: release.kubernetes }, recipes, wanted);
  });
  return Promise.all([
    ...programs,
    ...images,
    ...extraImages.filter(isBuildable).map((name) => builtExtraImage(name, wanted)),
  ]);
}

/** The bundle entry of an extra image that is built from source. */
export function builtExtraImage(name: ExtraImage, wanted: BundleSpec): Promise<BundleEntry> {
  const recipe = extraImageRecipe(name);
  return archiveEntry({ name, role: "node", version: recipe.artifact.version }, [recipe], wanted);
}

async function archiveEntry(
  named: Pick<BundleFile, "name" | "role" | "version">,
  recipes: readonly ImageRecipe[],
  { arch, makers }: BundleSpec,
): Promise<BundleEntry> {
  const digests = await Promise.all(recipes.map((recipe) => imageDigest(recipe, arch)));
  const stem = `${named.name}-${createHash("sha256").update(digests.join()).digest("hex").slice(0, 12)}`;
  const images = recipes.map(({ name }) => name).sort();
  return {
    file: {
      ...named,
      kind: "images",
      path: `images/${stem}.tar`,
      source: "build",
      size: 0,
      sha256: "",
      images,
    },
    pin: `build/${stem}`,
    create: (path, toolchain) => writeBuiltArchive(recipes, { path, arch }, toolchain, makers?.image),
  };
}

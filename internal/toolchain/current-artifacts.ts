import type { AnyArtifact } from "./artifact.ts";
import { bundleBinaries } from "./bundle/contents.ts";
import { extraImageNames, extraImageRecipe, imageRecipes } from "./image-recipes.ts";
import { toolArtifact, tools } from "./tools.ts";
import { kubernetesVersions, releaseOf } from "./versions.ts";

/** All artifacts that the bundles, images and tools of this keelson version consist of. */
export function currentArtifacts(): readonly AnyArtifact[] {
  const releases = kubernetesVersions.map(releaseOf);
  return [
    ...releases.flatMap((release) => bundleBinaries(release).map(({ artifact }) => artifact)),
    ...releases.flatMap((release) => imageRecipes(release).map(({ artifact }) => artifact)),
    ...extraImageNames.map((name) => extraImageRecipe(name).artifact),
    ...tools.map(toolArtifact),
  ];
}

import { type Artifact, forHosts } from "./artifact.ts";
import { bundleBinaries } from "./bundle/contents.ts";
import type { Bundle } from "./bundle/bundle.ts";
import { clearBuildCache, withBuildCache } from "./source-build/go-build.ts";
import { extraImageNames, extraImageRecipe, imageRecipes, isBuildable } from "./image-recipes.ts";
import { chooseOrigin, type ChosenOrigin } from "./origin.ts";
import { resolveBundle } from "./bundle/resolve-bundle.ts";
import type { BundleOptions } from "./bundle/resolve-bundle.ts";
import { fallBackToBuild, resolveArtifact } from "./resolve.ts";
import { settings } from "./settings.ts";
import type { Origin, Toolchain, ToolchainOptions } from "./settings.ts";
import { toolArtifact } from "./tools.ts";
import type { tools } from "./tools.ts";
import { releaseOf } from "./versions.ts";

/** What a command needs before it can start. */
export interface PrepareOptions extends Omit<BundleOptions, "origin"> {
  readonly kubernetes: string;
  /** The origin of the existing cluster that the bundle is for. @default - that of a new cluster */
  readonly origin?: Origin | undefined;
  /** Tools for the machine that runs keelson. */
  readonly tools: readonly (typeof tools)[number][];
  /** Other work to run while the compilers do, such as building the root image of local machines. */
  readonly beside?: (options: Pick<ToolchainOptions, "signal" | "onProgress">) => Promise<unknown>;
}

/**
 * Prepares the tools and the bundle concurrently, and returns the bundle. In a source build, the binaries of one
 * module are built by one command, no package is compiled twice, and images are assembled while compilers run. An
 * interrupted run resumes where it stopped. Throws the errors of `resolveBundle` and `resolve`.
 */
export async function prepare({
  kubernetes,
  tools: wanted,
  origin: known,
  beside,
  ...options
}: PrepareOptions): Promise<Bundle> {
  const failed = new AbortController();
  const signal = AbortSignal.any([failed.signal, ...(options.signal ? [options.signal] : [])]);
  const artifacts = wanted.map(toolArtifact);
  const planned = planOf(kubernetes, options, artifacts);
  const { downloader } = settings(options);
  const { origin, unreachable }: ChosenOrigin = known
    ? { origin: known }
    : await chooseOrigin(kubernetes, settings({ ...options, signal, downloader }));
  const shared = { ...options, planned, signal, downloader };
  const toolchain = settings(shared);
  const failures: unknown[] = [];
  // The first failure aborts the other tasks, and is the one that is reported.
  const abortOnFailure = async <T>(work: Promise<T>): Promise<T> => {
    try {
      return await work;
    } catch (error) {
      failures.push(error);
      failed.abort();
      throw error;
    }
  };
  const work = async (): Promise<Bundle> => {
    const bundle = abortOnFailure(resolveBundle(kubernetes, { ...shared, origin }));
    const ahead = abortOnFailure(resolveAhead(artifacts, origin, toolchain));
    await Promise.allSettled([bundle, ahead, abortOnFailure(beside?.(shared) ?? Promise.resolve())]);
    if (failures.length > 0) throw failures[0];
    await clearBuildCache(toolchain);
    return await bundle;
  };
  const run = (): Promise<Bundle> => withBuildCache(toolchain, work);
  return await (unreachable
    ? fallBackToBuild(unreachable, `Kubernetes ${kubernetes}`, toolchain, run)
    : run());
}

/**
 * Everything that may have to be built, in build order. Tools come last, so images are assembled while they compile.
 */
function planOf(
  kubernetes: string,
  { extraImages = [], arch = "amd64" }: BundleOptions,
  tools: readonly Artifact[],
): readonly Artifact[] {
  const release = releaseOf(kubernetes);
  const forNodes = [
    ...bundleBinaries(release).map(({ artifact }) => artifact),
    ...imageRecipes(release).map(({ artifact }) => artifact),
    ...extraImages
      .filter(isBuildable)
      .map((name) => extraImageRecipe(name).artifact)
      .filter((artifact) => "build" in artifact),
  ];
  return [...forNodes.map((artifact) => forHosts(artifact, arch)), ...tools];
}

/**
 * Resolves the planned artifacts back to back, so that the next one compiles while the bundle assembles an image. With
 * the origin "upstream", only the binaries of images that no registry has are built.
 */
async function resolveAhead(tools: readonly Artifact[], origin: Origin, toolchain: Toolchain): Promise<void> {
  const unpublished = extraImageNames.map(extraImageRecipe).filter(({ isPublic }) => !isPublic);
  const isBuilt = ({ name }: Artifact): boolean =>
    origin === "build" || unpublished.some(({ artifact }) => artifact.name === name);
  for (const artifact of toolchain.planned) {
    if (tools.includes(artifact)) await resolveArtifact(artifact, toolchain);
    else if (isBuilt(artifact)) await resolveArtifact(artifact, { ...toolchain, origin: "build" });
  }
}

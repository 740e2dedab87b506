import { buildableKubernetes } from "../../clusters/kubernetes-versions.ts";
import { KeelsonError } from "../errors.ts";
import { cachedOrCreated, readCached } from "./artifact-cache.ts";
import { type AnyArtifact, type Artifact, downloadedVersionOf, type ResolvedArtifact } from "./artifact.ts";
import { installFromCondaForge } from "./source-build/conda-forge.ts";
import { isUnreachable } from "./download/download-error.ts";
import { buildFromSource } from "./source-build/go-build.ts";
import { hasModule } from "./go-module.ts";
import { findInstalled } from "./installed.ts";
import { downloadOfficial } from "./official-downloads.ts";
import { installFromPypi } from "./source-build/pypi.ts";
import { requireDownloads, settings } from "./settings.ts";
import type { Toolchain, ToolchainOptions } from "./settings.ts";
import { toolArtifact } from "./tools.ts";

/** Creates an artifact's binaries in a folder. Tests replace these with fakes. */
export interface ArtifactFactories {
  readonly download: typeof downloadOfficial;
  readonly build: typeof buildFromSource;
}

const defaultFactories: ArtifactFactories = { download: downloadOfficial, build: buildFromSource };

/**
 * Finds a tool. It tries the PATH, the cache, the official download and a build from its Go module, in that order.
 * Throws KEELSON_ARTIFACT_UNAVAILABLE if no allowed source has it, and the errors of the last source that was tried.
 */
export async function resolve(name: string, options: ToolchainOptions = {}): Promise<ResolvedArtifact> {
  return await resolveArtifact(toolArtifact(name), settings(options));
}

/** Finds an artifact of the toolchain's origin. Without an origin, it finds it as `resolve` does a tool. */
export async function resolveArtifact(
  artifact: AnyArtifact,
  toolchain: Toolchain,
  makers: ArtifactFactories = defaultFactories,
): Promise<ResolvedArtifact> {
  const { sources, origin } = toolchain;
  if (sources.includes("path") && "build" in artifact) {
    const installed = await findInstalled(artifact, toolchain);
    if (installed) return installed;
  }
  if (origin === "upstream") return await fromUpstream(artifact, toolchain, makers);
  if (origin === "build") return await fromBuild(artifact, toolchain, makers);
  const cached = await readCached(artifact, toolchain);
  if (cached) return cached;
  if ("wheel" in artifact || !artifact.download || !sources.includes("download"))
    return await fromBuild(artifact, toolchain, makers);
  try {
    return await fromUpstream(artifact, toolchain, makers);
  } catch (error) {
    const build = (): Promise<ResolvedArtifact> => fromBuild(artifact, toolchain, makers);
    return await fallBackToBuild(error, `${artifact.name} ${artifact.version}`, toolchain, build);
  }
}

/**
 * Announces and runs a build in place of a download whose server is unreachable. Any other error of the download is thrown
 * again. If the build cannot start, its error names the download's failure first.
 */
export async function fallBackToBuild<T>(
  error: unknown,
  what: string,
  { sources, progress }: Pick<Toolchain, "sources" | "progress">,
  build: () => Promise<T>,
): Promise<T> {
  if (!KeelsonError.is(error) || !isUnreachable(error) || !sources.includes("build")) throw error;
  progress(`${error.message}. Building ${what} from source instead`);
  try {
    return await build();
  } catch (cause) {
    const cannotStart = ["KEELSON_TOOL_MISSING", "KEELSON_PRIVILEGE_MISSING", "KEELSON_ARTIFACT_UNAVAILABLE"];
    if (!KeelsonError.is(cause) || !cannotStart.includes(cause.code)) throw cause;
    throw new KeelsonError(
      error.code,
      `${error.message}\nBuilding from source failed too. ${cause.message}`,
      {
        fix: error.fix,
        cause,
      },
    );
  }
}

async function fromUpstream(
  artifact: AnyArtifact,
  toolchain: Toolchain,
  makers: ArtifactFactories,
): Promise<ResolvedArtifact> {
  const { name, target } = artifact;
  return await cachedOrCreated(artifact, { ...toolchain, origin: "upstream" }, async (draft) => {
    const download = artifact.download?.(toolchain.places, target);
    if (download === undefined || "wheel" in artifact)
      throw unavailable(
        artifact,
        "it has no official download",
        'Set the cluster\'s artifacts.origin to "build"',
      );
    requireDownloads(`download ${name} ${downloadedVersionOf(artifact)}`, toolchain);
    await makers.download(artifact, download, draft, toolchain);
  });
}

async function fromBuild(
  artifact: AnyArtifact,
  toolchain: Toolchain,
  makers: ArtifactFactories,
): Promise<ResolvedArtifact> {
  return await cachedOrCreated(artifact, { ...toolchain, origin: "build" }, async (draft) => {
    if ("wheel" in artifact) await installFromPypi(artifact, draft, toolchain);
    else if (!(await installFromCondaForge(artifact, draft, toolchain))) {
      requireBuildable(artifact, toolchain);
      await makers.build(artifact, draft, toolchain);
    }
  });
}

function requireBuildable(artifact: Artifact, { sources, origin }: Toolchain): void {
  if (artifact.condaForge !== undefined && !hasModule(artifact)) {
    throw unavailable(
      artifact,
      "keelson cannot build it from source, and conda-forge's package was not installed",
      'Use the official download, directly or through KEELSON_MIRROR. On Linux on amd64, you can install micromamba instead. If KEELSON_SOURCES is set, it must include "download" or "conda-forge"',
    );
  }
  if (!sources.includes("build")) {
    const wanted = origin === undefined && artifact.download ? '"download" or "build"' : '"build"';
    const state = `it is not available from the sources that KEELSON_SOURCES allows (${sources.join(", ")})`;
    throw unavailable(artifact, state, `Add ${wanted} to KEELSON_SOURCES`);
  }
  if (hasModule(artifact)) return;
  const fix = `Use the official downloads, directly or through KEELSON_MIRROR. These Kubernetes versions can be built from source: ${buildableKubernetes.join(", ")}`;
  throw unavailable(artifact, "keelson cannot build this version from source", fix);
}

function unavailable({ name, version }: AnyArtifact, state: string, fix: string): KeelsonError {
  const message = `Cannot prepare ${name} ${version}: ${state}`;
  return new KeelsonError("KEELSON_ARTIFACT_UNAVAILABLE", message, { fix });
}

import { KeelsonError } from "../errors.ts";
import { architectures, forHosts } from "./artifact.ts";
import { Downloader, isUnreachable } from "./download/downloader.ts";
import { kubernetesNode } from "./kubernetes.ts";
import { filesToFetch, publishedChecksum } from "./official-downloads.ts";
import { resolveArtifact } from "./resolve.ts";
import type { Origin, Toolchain } from "./settings.ts";

/** An origin, with the reason if it is a fallback. */
export interface ChosenOrigin {
  readonly origin: Origin;
  /** The error that showed upstream to be unreachable. @default - upstream responded, or was not contacted */
  readonly unreachable?: KeelsonError;
  /** Replaces `unreachable` if an earlier run has already built Kubernetes. */
  readonly warning?: string;
}

/**
 * The origin of a cluster that has none yet: upstream, unless the allowed sources exclude it or no server answers there.
 *
 * @throws KeelsonError KEELSON_DOWNLOAD_FAILED if upstream answers with an error, which never leads to a build
 */
export async function chooseOrigin(kubernetes: string, toolchain: Toolchain): Promise<ChosenOrigin> {
  const { sources } = toolchain;
  const [mayDownload, mayBuild] = [sources.includes("download"), sources.includes("build")];
  if (mayDownload !== mayBuild) return { origin: mayDownload ? "upstream" : "build" };
  // A laptop that is offline goes on using the official binaries.
  if (await isCached(kubernetes, "upstream", toolchain)) return { origin: "upstream" };
  return mayDownload ? await tryUpstream(kubernetes, toolchain) : { origin: "build" };
}

async function tryUpstream(kubernetes: string, toolchain: Toolchain): Promise<ChosenOrigin> {
  const { download, target } = kubernetesNode(kubernetes);
  const [file] = download ? filesToFetch(download(toolchain.places, target)) : [];
  if (file && (await isCached(kubernetes, "build", toolchain))) {
    // This computer has done without upstream before, so one failed connection is enough.
    const once = { ...toolchain, downloader: new Downloader({ env: toolchain.env, retries: 0 }) };
    const warning = `${new URL(file.url).host} is unreachable, so Kubernetes ${kubernetes} comes from the source build in the cache`;
    if (await publishedChecksum(file, once).then(() => false, isUnreachable))
      return { origin: "build", warning };
  }
  try {
    if (file) await publishedChecksum(file, toolchain);
    return { origin: "upstream" };
  } catch (error) {
    if (!KeelsonError.is(error) || !isUnreachable(error)) throw error;
    return { origin: "build", unreachable: error };
  }
}

async function isCached(kubernetes: string, origin: Origin, toolchain: Toolchain): Promise<boolean> {
  const cacheOnly: Toolchain = { ...toolchain, origin, sources: ["cache"] };
  const tries = architectures.map((arch) =>
    resolveArtifact(forHosts(kubernetesNode(kubernetes), arch), cacheOnly),
  );
  return (await Promise.allSettled(tries)).some(({ status }) => status === "fulfilled");
}

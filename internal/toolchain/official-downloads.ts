import { existsSync } from "node:fs";
import { chmod, mkdir, rename, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { KeelsonError } from "../errors.ts";
import {
  type AnyArtifact,
  type Artifact,
  type ChecksummedFile,
  type Download,
  downloadedVersionOf,
  type Target,
} from "./artifact.ts";
import { uncachedArtifacts } from "./source-build/build-plan.ts";
import { DownloadError, redactedUrl } from "./download/download-error.ts";
import { withProgress } from "./download/progress.ts";
import { sha256Of } from "./download/downloader.ts";
import { execute } from "./execute.ts";
import { withLock } from "./lock.ts";
import { pinOf, recordPin } from "./pins.ts";
import { pullImage } from "./registry/pull.ts";
import { officialSites, requireDownloads } from "./settings.ts";
import type { Toolchain } from "./settings.ts";

/**
 * Downloads an artifact's official binaries into a folder and verifies them against the pinned digests. Without a pin,
 * it uses the digest of this cache's first download, or else the published checksum, which a compromised server could
 * have changed too. Throws KEELSON_DOWNLOAD_FAILED and KEELSON_CHECKSUM_MISMATCH.
 */
export async function downloadOfficial(
  artifact: Artifact,
  download: Download,
  output: string,
  toolchain: Toolchain,
): Promise<void> {
  if (download.kind === "files") {
    for (const [file, checked] of Object.entries(download.files))
      await withDownload(checked, artifact, toolchain, (downloaded) =>
        rename(downloaded, join(output, file)),
      );
  } else if (download.kind === "archive") {
    await withDownload(download.archive, artifact, toolchain, async (downloaded) => {
      await extract(downloaded, download.members, output, toolchain);
      if (!(await isArchiveStillNeeded(download.archive, artifact, toolchain))) await rm(downloaded);
    });
  } else {
    await extractFromImage(download, artifact.target, output, toolchain);
  }
  for (const file of filesOf(download)) await chmod(join(output, file), 0o755);
}

/** Finds a file's checksum in a checksum list. A bare checksum without a file name applies to any file. */
export function checksumIn(list: string, file: string): string | undefined {
  const lines = list.split("\n").map((line) => line.trim().split(/\s+/));
  const named = lines.find(([, name]) => name !== undefined && basename(name.replace(/^\*/, "")) === file);
  const bare = lines.find((words) => words.length === 1 && words[0] !== "");
  const sum = (named ?? bare)?.[0]?.toLowerCase();
  return sum !== undefined && /^[0-9a-f]{64}$/.test(sum) ? sum : undefined;
}

/** Fetches the checksum that upstream publishes for a file. Throws KEELSON_DOWNLOAD_FAILED. */
export async function publishedChecksum(
  { url, checksums }: ChecksummedFile,
  { downloader, signal, progress }: Toolchain,
): Promise<string> {
  const sha256 = checksumIn(await downloader.text(checksums, { signal, progress }), basename(url));
  if (sha256 !== undefined) return sha256;
  throw new DownloadError(
    `download "${redactedUrl(url)}"`,
    `"${redactedUrl(checksums)}" lists no SHA-256 for this file`,
  );
}

/**
 * The SHA-256 that a file is pinned to, and its official URL, which is the pin's name. If it has none yet, the published
 * checksum is fetched and the cache remembers it. The file itself is not downloaded. Throws KEELSON_DOWNLOAD_FAILED.
 */
export async function pinnedChecksum(
  checked: ChecksummedFile,
  artifact: AnyArtifact,
  toolchain: Toolchain,
): Promise<{ name: string; sha256: string }> {
  const name = officialUrl(checked, artifact, toolchain);
  const known = await pinOf(name, toolchain);
  if (known !== undefined) return { name, sha256: known };
  requireDownloads(`look up the checksum of "${name}"`, toolchain);
  const sha256 = await publishedChecksum(checked, toolchain);
  await recordPin(name, sha256, toolchain);
  return { name, sha256 };
}

/** The names of the pins that an artifact's download is verified by. */
export function pinNames({ download, target }: AnyArtifact): readonly string[] {
  const official = download?.(officialSites, target);
  if (official === undefined) return [];
  return official.kind === "image" ? [official.image] : filesToFetch(official).map(({ url }) => url);
}

/** Every file that a download fetches. Those of an image are pinned by the image's name. */
export function filesToFetch(download: Download): readonly ChecksummedFile[] {
  if (download.kind === "files") return Object.values(download.files);
  return download.kind === "archive" ? [download.archive] : [];
}

/**
 * Downloads and verifies a file, and holds a lock while `use` runs, because several artifacts may share one archive.
 */
async function withDownload(
  checked: ChecksummedFile,
  artifact: Artifact,
  toolchain: Toolchain,
  use: (path: string) => Promise<void>,
): Promise<void> {
  const { downloader, signal, cache, progress } = toolchain;
  const file = basename(checked.url);
  const official = officialUrl(checked, artifact, toolchain);
  const sha256 = (await pinOf(official, toolchain)) ?? (await publishedChecksum(checked, toolchain));
  // The name contains the checksum, so a resumed partial download always belongs to the same file.
  const downloaded = join(cache, "downloads", `${sha256.slice(0, 12)}-${file}`);
  const work = async (): Promise<void> => {
    if (!existsSync(downloaded) || (await sha256Of(downloaded)) !== sha256) {
      await withProgress(
        `Downloading ${artifact.name} ${downloadedVersionOf(artifact)}: ${file}`,
        progress,
        (onBytes) => downloader.file(checked.url, downloaded, { sha256, signal, progress, onBytes }),
      );
    }
    await recordPin(official, sha256, toolchain);
    await use(downloaded);
  };
  const lock = join(cache, "locks", `download-${sha256.slice(0, 12)}.lock`);
  await withLock(lock, `download ${file}`, work, { onWait: progress, ...(signal ? { signal } : {}) });
}

/** Whether another artifact of the plan comes from the same archive, as Pulumi's binaries do. */
async function isArchiveStillNeeded(
  { url }: ChecksummedFile,
  { name }: Artifact,
  toolchain: Toolchain,
): Promise<boolean> {
  const others = (await uncachedArtifacts(toolchain)).filter((other) => other.name !== name);
  return others.some(({ download, target }) => {
    const files = download ? filesToFetch(download(toolchain.places, target)) : [];
    return files.some((file) => file.url === url);
  });
}

/** Maps a mirror's URL back to the official URL. */
function officialUrl(
  { url }: ChecksummedFile,
  { download, target }: AnyArtifact,
  { places }: Toolchain,
): string {
  if (!download) return url;
  const here = filesToFetch(download(places, target)).findIndex((file) => file.url === url);
  return filesToFetch(download(officialSites, target))[here]?.url ?? url;
}

async function extractFromImage(
  { image, members }: Extract<Download, { kind: "image" }>,
  { arch }: Target,
  output: string,
  toolchain: Toolchain,
): Promise<void> {
  const pulled = await pullImage(image, toolchain, arch);
  const missing = new Map(Object.entries(members));
  for (const layer of [...pulled.layers].reverse()) {
    for (const [file, member] of missing) {
      const found = await extract(layer.path, { [file]: member }, output, toolchain).catch(() => false);
      if (found) missing.delete(file);
    }
  }
  if (missing.size === 0) return;
  const names = [...missing.values()].join('", "');
  throw new KeelsonError(
    "KEELSON_DOWNLOAD_FAILED",
    `Cannot use image "${image}": it does not contain the expected files "${names}"`,
    {
      fix: "If you use a mirror, check that it serves the official image. Otherwise report this as a bug in keelson",
    },
  );
}

async function extract(
  archive: string,
  members: Readonly<Record<string, string>>,
  output: string,
  { signal }: Toolchain,
): Promise<true> {
  const scratch = join(output, ".extract");
  await mkdir(scratch, { recursive: true });
  try {
    const { code, tail } = await execute("tar", ["-xf", archive, "-C", scratch, ...Object.values(members)], {
      signal,
    });
    if (code !== 0)
      throw new KeelsonError("KEELSON_DOWNLOAD_FAILED", `Cannot unpack "${basename(archive)}": ${tail}`, {
        fix: "Check that tar is installed and that the cache's disk has free space, then run the same command again",
      });
    for (const [file, member] of Object.entries(members))
      await rename(join(scratch, member), join(output, file));
    return true;
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

function filesOf(download: Download): readonly string[] {
  return Object.keys(download.kind === "files" ? download.files : download.members);
}

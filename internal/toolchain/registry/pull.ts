import { join } from "node:path";
import { KeelsonError } from "../../errors.ts";
import { sizeLimits } from "../../validation/input-limits.ts";
import { tryParseJson } from "../../validation/try-parse-json.ts";
import type { Target } from "../artifact.ts";
import { DownloadError, redactedUrl } from "../download/download-error.ts";
import { withProgress } from "../download/progress.ts";
import { withLock } from "../lock.ts";
import { bytesBlob, mediaTypes } from "../oci.ts";
import type { Blob, Image } from "../oci.ts";
import { pinOf, recordPin } from "../pins.ts";
import { readInput } from "../read-input.ts";
import { openRepository } from "./repository.ts";
import type { Repository } from "./repository.ts";
import { requireDownloads } from "../settings.ts";
import type { Toolchain } from "../settings.ts";
import { findChanged } from "../verify.ts";

type CachedBlob = Blob & { readonly from: { readonly path: string }; readonly path: string };

/** An image whose layers are files of the cache. */
export interface PulledImage extends Image {
  readonly layers: readonly CachedBlob[];
}

interface Platform {
  readonly os?: string;
  readonly architecture?: string;
}

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
  readonly platform?: Platform;
}

interface Manifest {
  readonly mediaType?: string;
  readonly manifests?: readonly Descriptor[];
  readonly config?: Descriptor;
  readonly layers?: readonly Descriptor[];
}

interface Session {
  readonly name: string;
  readonly reference: string;
  readonly repository: Repository;
  readonly toolchain: Toolchain;
}

const accept = [
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.docker.distribution.manifest.v2+json",
].join(", ");

/**
 * Pulls an image for Linux on an architecture. A tag may move, so its digest comes from the toolchain's pins, or from the
 * first pull of this cache; every blob is verified by the digest that names it.
 * Throws KEELSON_DOWNLOAD_FAILED and KEELSON_CHECKSUM_MISMATCH.
 */
export async function pullImage(
  name: string,
  toolchain: Toolchain,
  arch: Target["arch"] = "amd64",
): Promise<PulledImage> {
  const session = openSession(name, toolchain);
  return await withProgress(`Pulling ${name} for ${arch}`, toolchain.progress, async (onBytes) => {
    const { blob, manifest } = await platformManifest(session, arch);
    if (!manifest.config || !manifest.layers) throw unusable(name, "its manifest has no layers");
    const config = await fetchBlob(session, manifest.config, () => undefined);
    const stated = readInput(config.path, sizeLimits.response, `the configuration of image "${name}"`);
    // An image without an index states its platform only in its configuration.
    const { os = "linux", architecture = arch } = (parse(stated) ?? {}) as Platform;
    if (os !== "linux" || architecture !== arch) throw wrongPlatform(name, arch, [{ os, architecture }]);
    const total = manifest.layers.reduce((sum, { size }) => sum + size, 0);
    const layers: CachedBlob[] = [];
    for (const layer of manifest.layers) {
      const done = layers.reduce((sum, { size }) => sum + size, 0);
      const onLayerBytes = (received: number): void => {
        onBytes(done + received, total);
      };
      layers.push(await fetchBlob(session, layer, onLayerBytes));
    }
    return { manifest: blob, config, layers };
  });
}

/**
 * Pulls a manifest or index with all that it refers to, for every platform. The first blob is the one that the name refers
 * to. Throws as `pullImage` does.
 */
export async function pullWhole(name: string, toolchain: Toolchain): Promise<readonly Blob[]> {
  const session = openSession(name, toolchain);
  return await withProgress(`Pulling ${name} for all platforms`, toolchain.progress, async (onBytes) => {
    const blobs: Blob[] = [];
    const pull = async (reference: string): Promise<void> => {
      const { blob, manifest } = await fetchManifest(session, reference);
      blobs.push(blob);
      for (const { digest } of manifest.manifests ?? []) await pull(digest);
      for (const part of [manifest.config ?? [], manifest.layers ?? []].flat()) {
        const done = blobs.reduce((sum, { size }) => sum + size, 0);
        const onPartBytes = (received: number): void => {
          onBytes(done + received, undefined);
        };
        blobs.push(await fetchBlob(session, part, onPartBytes));
      }
    };
    await pull(session.reference);
    return blobs;
  });
}

/**
 * The SHA-256, in hex, of the manifest or index that a registry has for a name now.
 * Throws KEELSON_DOWNLOAD_FAILED, also if no index lists each of the architectures.
 */
export async function publishedDigest(
  name: string,
  toolchain: Toolchain,
  architectures: readonly Target["arch"][] = [],
): Promise<string> {
  const session = openSession(name, toolchain);
  const { blob, manifest } = await fetchManifest(session, session.reference);
  for (const arch of architectures) entryFor(name, arch, manifest.manifests ?? []);
  return hexOf(blob.digest);
}

/**
 * The SHA-256, in hex, that an image is pinned to. If it has none yet, its registry is asked and the cache remembers the
 * answer. No layer is downloaded. Throws KEELSON_DOWNLOAD_FAILED.
 */
export async function pinnedDigest(image: string, toolchain: Toolchain): Promise<string> {
  const known = await knownDigest(image, toolchain);
  if (known !== undefined) return known;
  requireDownloads(`look up the digest of "${image}"`, toolchain);
  const digest = await publishedDigest(image, toolchain);
  await recordPin(image, digest, toolchain);
  return digest;
}

/** The folder where blobs are kept until their image has been archived, so that an interrupted pull resumes. */
export function blobsDirectory({ cache }: Pick<Toolchain, "cache">): string {
  return join(cache, "downloads", "blobs");
}

/** The parts of a full image name, which always names its registry. A digest wins over a tag. */
export function parseName(name: string): { host: string; repository: string; reference: string } {
  const match = /^([^/]+)\/([^:@]+)(?::([^@]+))?(?:@(sha256:[0-9a-f]{64}))?$/.exec(name);
  const [, host, repository, tag, digest] = match ?? [];
  const reference = digest ?? tag;
  if (host === undefined || repository === undefined || reference === undefined) {
    throw new KeelsonError(
      "KEELSON_INVALID_INPUT",
      `Cannot pull image "${name}": the name must include a registry and a tag or digest, such as "registry.k8s.io/pause:3.10"`,
    );
  }
  const isLibrary = host === "docker.io" && !repository.includes("/");
  return { host, repository: isLibrary ? `library/${repository}` : repository, reference };
}

function openSession(name: string, toolchain: Toolchain): Session {
  const { reference, ...parts } = parseName(name);
  return { name, reference, repository: openRepository({ name, ...parts }, toolchain), toolchain };
}

async function knownDigest(name: string, toolchain: Toolchain): Promise<string | undefined> {
  const { reference } = parseName(name);
  return reference.startsWith("sha256:") ? hexOf(reference) : await pinOf(name, toolchain);
}

async function platformManifest(
  session: Session,
  arch: Target["arch"],
): Promise<{ blob: Blob; manifest: Manifest }> {
  const { name, reference, toolchain } = session;
  const known = await knownDigest(name, toolchain);
  const top = await fetchManifest(session, known === undefined ? reference : `sha256:${known}`);
  if (known === undefined) await recordPin(name, hexOf(top.blob.digest), toolchain);
  const { manifests } = top.manifest;
  return manifests ? await fetchManifest(session, entryFor(name, arch, manifests).digest) : top;
}

function entryFor(name: string, arch: Target["arch"], manifests: readonly Descriptor[]): Descriptor {
  const entry = manifests.find(({ platform }) => platform?.os === "linux" && platform.architecture === arch);
  if (entry) return entry;
  const platforms = manifests.flatMap(({ platform }) => platform ?? []);
  throw wrongPlatform(name, arch, platforms);
}

async function fetchManifest(
  { repository, toolchain }: Session,
  reference: string,
): Promise<{ blob: Blob; manifest: Manifest }> {
  return await repository(`manifests/${reference}`, async (url, options) => {
    const { bytes, mediaType } = await toolchain.downloader.bytes(url, { ...options, headers: { accept } });
    const manifest: Manifest = parse(bytes) ?? {};
    const blob = bytesBlob(manifest.mediaType ?? mediaType ?? mediaTypes.manifest, bytes);
    if (reference.startsWith("sha256:") && blob.digest !== reference) {
      const message = `Cannot use "${redactedUrl(url)}": its digest is ${blob.digest}, which is not the one requested`;
      throw new KeelsonError("KEELSON_CHECKSUM_MISMATCH", message);
    }
    // The login page of a captive portal must not be pinned as the image.
    if (!isValid(manifest))
      throw new DownloadError(`use "${redactedUrl(url)}"`, "the response is not an image manifest");
    return { blob, manifest };
  });
}

async function fetchBlob(
  { repository, toolchain }: Session,
  { digest, mediaType, size }: Descriptor,
  onBytes: (received: number) => void,
): Promise<CachedBlob> {
  const { cache, downloader, signal } = toolchain;
  const sha256 = hexOf(digest);
  const path = join(blobsDirectory(toolchain), sha256);
  const work = async (): Promise<void> => {
    if ((await findChanged([{ path, size, sha256 }], cache)).length === 0) return;
    await repository(`blobs/${digest}`, (url, options) =>
      downloader.file(url, path, { ...options, sha256, onBytes }),
    );
  };
  // Images share layers, and may be pulled at the same time.
  const lock = join(cache, "locks", `download-${sha256.slice(0, 12)}.lock`);
  await withLock(lock, `download ${digest}`, work, signal ? { signal } : {});
  return { digest, mediaType, size, from: { path }, path };
}

/** Digests become file names, so they are checked here. */
function isValid({ manifests, config, layers }: Manifest): boolean {
  const descriptors: unknown = manifests ?? (config && [config, layers ?? []].flat());
  const hasDigest = (each: Descriptor | null): boolean => /^sha256:[0-9a-f]{64}$/.test(each?.digest ?? "");
  return Array.isArray(descriptors) && (descriptors as Descriptor[]).every(hasDigest);
}

function parse(bytes: Buffer): object | undefined {
  const value = tryParseJson(bytes.toString());
  return typeof value === "object" && value !== null ? value : undefined;
}

function hexOf(digest: string): string {
  return digest.replace(/^sha256:/, "");
}

function wrongPlatform(name: string, arch: string, platforms: readonly Platform[]): KeelsonError {
  // Attestations are listed as the platform "unknown/unknown".
  const real = platforms.filter(({ os }) => os !== "unknown");
  const names = [...new Set(real.map(({ os = "", architecture = "" }) => `${os}/${architecture}`))];
  const others = names.length === 0 ? "" : `, only for ${names.join(", ")}`;
  return unusable(name, `it is not published for linux/${arch}${others}`);
}

function unusable(name: string, state: string): KeelsonError {
  const fix = "Use an image that is published for the architecture of your hosts";
  return new DownloadError(`pull image "${name}"`, state, { fix });
}

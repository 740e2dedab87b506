import { createHash } from "node:crypto";
import { createWriteStream } from "node:fs";
import { rename } from "node:fs/promises";
import { Readable, Transform } from "node:stream";
import { pipeline } from "node:stream/promises";
// A default import, because a named import of zstd would fail on an older Node before the version check can explain
// why.
import zlib from "node:zlib";
import { contentOf, tar } from "./tar.ts";
import type { TarEntry } from "./tar.ts";

/** Content that is known by its digest. */
export interface Blob {
  /** `sha256:` and 64 hex digits. */
  readonly digest: string;
  readonly mediaType: string;
  /** In bytes. */
  readonly size: number;
  /** With `start`, it is a part of the file, and is verified whenever it is read. */
  readonly from: { readonly path: string; readonly start?: number } | { readonly bytes: Buffer };
}

/** Refers to a blob in a manifest or an index. */
export interface Descriptor extends Omit<Blob, "from"> {
  readonly platform?: { readonly os?: string; readonly architecture?: string };
  readonly annotations?: Readonly<Record<string, string>>;
  readonly artifactType?: string;
}

/** The annotation from which containerd takes an image's name. */
export const nameAnnotation = "io.containerd.image.name";

/** An image as a registry would serve it. */
export interface Image {
  readonly manifest: Blob;
  readonly config: Blob;
  readonly layers: readonly Blob[];
}

/** The `config` section of an OCI image configuration. */
export interface ImageConfig {
  readonly Entrypoint?: readonly string[];
  readonly Cmd?: readonly string[];
  readonly Env?: readonly string[];
  readonly User?: string;
  readonly WorkingDir?: string;
  readonly ExposedPorts?: Readonly<Record<string, object>>;
}

export const mediaTypes = {
  index: "application/vnd.oci.image.index.v1+json",
  manifest: "application/vnd.oci.image.manifest.v1+json",
  config: "application/vnd.oci.image.config.v1+json",
  layer: "application/vnd.oci.image.layer.v1.tar+zstd",
} as const;

/** A zstd-compressed layer: a third of the size to transfer and store, and fast to unpack. */
export interface Layer extends Blob {
  /** Digest of the layer before compression. */
  readonly diffId: string;
}

/** Writes a layer and returns its digests. The same entries always produce the same bytes. */
export async function writeLayer(entries: readonly TarEntry[], path: string): Promise<Layer> {
  const plain = createHash("sha256");
  const packed = createHash("sha256");
  let size = 0;
  await pipeline(
    Readable.from(tar(entries)),
    observe((chunk) => plain.update(chunk)),
    zlib.createZstdCompress({ params: { [zlib.constants.ZSTD_c_compressionLevel]: 3 } }),
    observe((chunk) => {
      packed.update(chunk);
      size += chunk.length;
    }),
    createWriteStream(path),
  );
  const [diffId, digest] = [plain, packed].map((hash) => `sha256:${hash.digest("hex")}`) as [string, string];
  return { digest, diffId, mediaType: mediaTypes.layer, size, from: { path } };
}

/** Creates the manifest and configuration of an image from locally built layers. */
export function composeImage(layers: readonly Layer[], config: ImageConfig, architecture: string): Image {
  const configBlob = jsonBlob(mediaTypes.config, {
    created: "1970-01-01T00:00:00Z",
    architecture,
    os: "linux",
    config,
    rootfs: { type: "layers", diff_ids: layers.map(({ diffId }) => diffId) },
  });
  const manifest = jsonBlob(mediaTypes.manifest, {
    schemaVersion: 2,
    mediaType: mediaTypes.manifest,
    config: descriptor(configBlob),
    layers: layers.map(descriptor),
  });
  return { manifest, config: configBlob, layers };
}

/**
 * Writes images as one OCI layout archive, each under its full name. Shared blobs are stored once, and the same images
 * always produce the same bytes. The file is renamed into place when it is complete.
 *
 * @param omitted the digests of layers that the reader already has
 */
export async function writeArchive(
  images: Readonly<Record<string, Image>>,
  path: string,
  omitted: readonly string[] = [],
): Promise<void> {
  const named = Object.entries(images).sort(([left], [right]) => (left < right ? -1 : 1));
  const blobs = new Map<string, Blob>();
  for (const [, { manifest, config, layers }] of named) {
    for (const blob of [manifest, config, ...layers.filter(({ digest }) => !omitted.includes(digest))])
      blobs.set(blob.digest, blob);
  }
  const index = {
    schemaVersion: 2,
    mediaType: mediaTypes.index,
    manifests: named.map(([name, { manifest }]) => ({
      ...descriptor(manifest),
      annotations: { [nameAnnotation]: name, "org.opencontainers.image.ref.name": tagOf(name) },
    })),
  };
  const sorted = [...blobs.values()].sort((left, right) => (left.digest < right.digest ? -1 : 1));
  const entries: readonly TarEntry[] = [
    { kind: "bytes", path: "oci-layout", content: json({ imageLayoutVersion: "1.0.0" }) },
    { kind: "bytes", path: "index.json", content: json(index) },
    { kind: "directory", path: "blobs" },
    { kind: "directory", path: "blobs/sha256" },
    ...sorted.map(blobEntry),
  ];
  const draft = `${path}.tmp`;
  await pipeline(Readable.from(tar(entries)), createWriteStream(draft, { mode: 0o644 }));
  await rename(draft, path);
}

function observe(onChunk: (chunk: Buffer) => void): Transform {
  return new Transform({
    transform(chunk: Buffer, _encoding, done) {
      onChunk(chunk);
      done(null, chunk);
    },
  });
}

/** A blob as a file of an OCI layout. */
export function blobEntry({ digest, size, from }: Blob): TarEntry {
  const sha256 = digest.slice("sha256:".length);
  const path = `blobs/sha256/${sha256}`;
  if ("bytes" in from) return { kind: "bytes", path, content: from.bytes };
  const part = from.start === undefined ? {} : { start: from.start, sha256 };
  return { kind: "file", path, from: from.path, size, ...part };
}

/** Streams a blob. Throws as `tar` does. */
export async function* readBlob(blob: Blob): AsyncGenerator<Buffer> {
  const entry = blobEntry(blob);
  if (entry.kind === "file") yield* contentOf(entry);
  else if (entry.kind === "bytes") yield entry.content;
}

/** Content that is JSON, with its digest. */
export function jsonBlob(mediaType: string, value: unknown): Blob {
  return bytesBlob(mediaType, json(value));
}

/** Content that is in memory, with its digest. */
export function bytesBlob(mediaType: string, bytes: Buffer): Blob {
  const digest = `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
  return { digest, mediaType, size: bytes.length, from: { bytes } };
}

/** The descriptor of a blob. */
export function descriptor({ mediaType, digest, size }: Descriptor): Descriptor {
  return { mediaType, digest, size };
}

function tagOf(name: string): string {
  return name.slice(name.lastIndexOf(":") + 1);
}

function json(value: unknown): Buffer {
  return Buffer.from(JSON.stringify(value));
}

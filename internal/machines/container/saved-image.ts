import { type FileHandle, open } from "node:fs/promises";
import { posix } from "node:path";
import { KeelsonError } from "../../errors.ts";
import { type Blob, bytesBlob, descriptor, type Image, jsonBlob, mediaTypes } from "../../toolchain/oci.ts";
import { block, padding, parseHeader } from "../../toolchain/tar.ts";

/** Where a file's content is in the archive. */
interface Member {
  readonly path: string;
  readonly start: number;
  readonly size: number;
  /** The path that a symbolic link leads to. Docker before version 25 stores a repeated layer as one. */
  readonly target: string | undefined;
}

/** Reads the archive that `save` of either engine writes for one image. Its layers stay in the file. */
export async function readSavedImage(archive: string): Promise<Image> {
  const file = await open(archive);
  try {
    const members = await listMembers(file);
    const find = (path: string): Member => {
      const member = members.get(path);
      if (member !== undefined) return member.target === undefined ? member : find(member.target);
      throw new KeelsonError(
        "KEELSON_NOT_SUPPORTED",
        `Cannot read the image that the engine exported: it has no "${path}"`,
        {
          fix: "Save the image to a file, and pass that as `archive`",
        },
      );
    };
    const [{ Config, Layers }] = JSON.parse(String(await read(file, find("manifest.json")))) as [
      { readonly Config: string; readonly Layers: readonly string[] },
    ];
    const bytes = await read(file, find(Config));
    const { rootfs } = JSON.parse(String(bytes)) as {
      readonly rootfs: { readonly diff_ids: readonly string[] };
    };
    const config = bytesBlob(mediaTypes.config, bytes);
    const layers: Blob[] = [];
    for (const [index, member] of Layers.map(find).entries()) {
      const { start, size } = member;
      layers.push({
        ...(await identify(file, member, rootfs.diff_ids[index] ?? "")),
        size,
        from: { path: archive, start },
      });
    }
    const manifest = {
      schemaVersion: 2,
      mediaType: mediaTypes.manifest,
      config: descriptor(config),
      layers: layers.map(descriptor),
    };
    return { manifest: jsonBlob(mediaTypes.manifest, manifest), config, layers };
  } finally {
    await file.close();
  }
}

/** Docker's containerd image store exports layers compressed, in files that are named by their digests. */
async function identify(
  file: FileHandle,
  { path, start }: Member,
  diffId: string,
): Promise<Pick<Blob, "digest" | "mediaType">> {
  const magic = (await read(file, { start, size: 4 })).toString("hex");
  const compression = magic.startsWith("1f8b") ? "+gzip" : magic === "28b52ffd" ? "+zstd" : "";
  const digest = compression === "" ? diffId : `sha256:${path.slice(-64)}`;
  return { digest, mediaType: `application/vnd.oci.image.layer.v1.tar${compression}` };
}

async function listMembers(file: FileHandle): Promise<ReadonlyMap<string, Member>> {
  const members = new Map<string, Member>();
  for (let at = 0; ;) {
    const head = await read(file, { start: at, size: block });
    const { name: path, size } = parseHeader(head);
    if (path === "") return members;
    const link = head.toString("latin1", 157, 257).replaceAll("\0", "");
    const target = link === "" ? undefined : posix.join(path, "..", link);
    members.set(path, { path, start: at + block, size, target });
    at += block + size + padding(size).length;
  }
}

async function read(file: FileHandle, { start, size }: Pick<Member, "start" | "size">): Promise<Buffer> {
  return (await file.read(Buffer.alloc(size), 0, size, start)).buffer;
}

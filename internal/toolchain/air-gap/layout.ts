import { open } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { type Blob, type Descriptor, type Image, readBlob } from "../oci.ts";
import { block, contentOf, header, padding, parseHeader } from "../tar.ts";
import { damaged, hexOf } from "./format.ts";

/** A manifest or an index. */
export interface Manifest extends Pick<Descriptor, "annotations"> {
  readonly manifests?: readonly Descriptor[];
  readonly config?: Descriptor;
  readonly layers?: readonly Descriptor[];
}

/** Where the content of a file is in the archive. */
interface Member {
  readonly start: number;
  readonly size: number;
}

/** These limits bound the memory that a file can claim before its signature is checked. */
export const limits = { members: 200_000, documentBytes: 32 * 2 ** 20 };

/** Reads an OCI layout in a tar archive that keelson has written, without unpacking it. */
export class Layout {
  readonly path: string;
  /** In the order of the archive. */
  readonly members: ReadonlyMap<string, Member>;

  private constructor(path: string, members: ReadonlyMap<string, Member>) {
    this.path = path;
    this.members = members;
  }

  /**
   * Lists the archive, and checks every byte that is not a file's content.
   *
   * @throws KeelsonError KEELSON_CHECKSUM_MISMATCH, and the file system's own error if it cannot be read
   */
  static async open(path: string): Promise<Layout> {
    const file = await open(path);
    const read = async (position: number, length: number): Promise<Buffer> => {
      const { buffer: bytes, bytesRead } = await file.read(Buffer.alloc(length), 0, length, position);
      return bytes.subarray(0, bytesRead);
    };
    try {
      return new Layout(path, await list(path, (await file.stat()).size, read));
    } finally {
      await file.close();
    }
  }

  /** A small file of the archive, which is not verified. */
  async file(name: string): Promise<Buffer> {
    const member = this.members.get(name);
    if (member === undefined) throw damaged(this.path, `it has no ${name}`);
    if (member.size > limits.documentBytes) throw damaged(this.path, `its ${name} is too large`);
    return await buffer(contentOf({ from: this.path, ...member }));
  }

  /** @param owner what the blob belongs to, for the error if it is missing */
  blob({ digest, mediaType, size }: Descriptor, owner = "its contents"): Blob {
    const member = this.members.get(`blobs/sha256/${hexOf(digest)}`);
    if (member?.size !== size) throw damaged(this.path, `the blob ${digest} of ${owner} is missing`);
    return { digest, mediaType, size, from: { path: this.path, start: member.start } };
  }

  /** A verified blob that is JSON. */
  async json<T = Manifest>(descriptor: Descriptor, owner?: string): Promise<T> {
    if (descriptor.size > limits.documentBytes)
      throw damaged(this.path, `its blob ${descriptor.digest} is too large`);
    return JSON.parse((await buffer(readBlob(this.blob(descriptor, owner)))).toString()) as T;
  }

  /** The image of a manifest. */
  async image(manifest: Descriptor): Promise<Image> {
    const { config, layers = [] } = await this.json(manifest);
    if (config === undefined) throw damaged(this.path, `${manifest.digest} is not an image's manifest`);
    return {
      manifest: this.blob(manifest),
      config: this.blob(config),
      layers: layers.map((each) => this.blob(each)),
    };
  }

  /** A manifest or index and all that it refers to, each after its own parts. */
  async tree(root: Descriptor, owner: string): Promise<readonly (Blob & { readonly isManifest: boolean })[]> {
    const { manifests = [], config, layers = [] } = await this.json(root, owner);
    const found = [config ?? [], layers]
      .flat()
      .map((part) => ({ ...this.blob(part, owner), isManifest: false }));
    for (const child of manifests) found.push(...(await this.tree(child, owner)));
    return [...found, { ...this.blob(root, owner), isManifest: true }];
  }
}

async function list(
  path: string,
  total: number,
  read: (position: number, length: number) => Promise<Buffer>,
): Promise<ReadonlyMap<string, Member>> {
  const members = new Map<string, Member>();
  const end = total - 2 * block;
  let at = 0;
  while (at < end) {
    const head = await read(at, block);
    const { name, size } = parseHeader(head);
    const kind = name.endsWith("/") ? "directory" : "file";
    const isIntact = head.equals(header({ kind, path: name, from: path, size })) && !members.has(name);
    if (!isIntact || members.size === limits.members)
      throw damaged(path, `its tar header at byte ${at} is not valid`);
    const [start, zeros] = [at + block, padding(size)];
    members.set(name, { start, size });
    at = start + size + zeros.length;
    if (at <= end && !zeros.equals(await read(start + size, zeros.length)))
      throw damaged(path, `the padding after ${name} is not empty`);
  }
  if (at !== end || !Buffer.alloc(2 * block).equals(await read(end, 2 * block)))
    throw damaged(path, "it is incomplete, or does not end as a tar archive does");
  return members;
}

import { createHash } from "node:crypto";
import { createReadStream, readFileSync } from "node:fs";
import { KeelsonError } from "../errors.ts";

/**
 * One entry of an archive. The owner is root and the time is zero, so the same content always produces the same bytes.
 */
export type TarEntry =
  | { readonly kind: "directory"; readonly path: string; readonly mode?: number }
  | { readonly kind: "link"; readonly path: string; readonly target: string }
  | { readonly kind: "bytes"; readonly path: string; readonly content: Buffer; readonly mode?: number }
  | {
      readonly kind: "file";
      readonly path: string;
      readonly from: string;
      readonly size: number;
      readonly mode?: number;
      /** The offset of the content in that file. @default - the content is the whole file */
      readonly start?: number | undefined;
      /** @default - the content is not verified */
      readonly sha256?: string | undefined;
    };

/** The size of a header, and the unit that content is padded to. */
export const block = 512;

/**
 * Streams a tar archive. Throws KEELSON_INTERNAL if a file's size differs from its entry, and
 * KEELSON_CHECKSUM_MISMATCH if its checksum does.
 *
 * tar-stream cannot replace this: it formats the numeric header fields differently, which would change the digest of
 * every built image and so restart the pods of running clusters.
 */
export async function* tar(entries: readonly TarEntry[]): AsyncGenerator<Buffer> {
  for (const entry of entries) {
    yield header(entry);
    if (entry.kind === "bytes") {
      yield entry.content;
      yield padding(entry.content.length);
    } else if (entry.kind === "file") {
      yield* contentOf(entry);
      yield padding(entry.size);
    }
  }
  yield Buffer.alloc(2 * block);
}

/** Streams the content of a file entry, and throws as `tar` does once all of it has been read. */
export async function* contentOf({
  from,
  size,
  start,
  sha256,
}: Omit<Extract<TarEntry, { kind: "file" }>, "kind" | "path">): AsyncGenerator<Buffer> {
  const hash = sha256 === undefined ? undefined : createHash("sha256");
  let length = 0;
  for await (const chunk of chunksOf(from, size, start)) {
    length += chunk.length;
    hash?.update(chunk);
    yield chunk;
  }
  if (length !== size) {
    throw new KeelsonError(
      "KEELSON_INTERNAL",
      `Cannot add "${from}" to a tar archive: the file changed while it was read (expected ${size} bytes, read ${length})`,
      { fix: "Make sure that nothing else writes to the file, then run the same command again" },
    );
  }
  if (hash?.digest("hex") === sha256) return;
  throw new KeelsonError(
    "KEELSON_CHECKSUM_MISMATCH",
    `Cannot use "${from}": the content that should have the SHA-256 ${sha256 ?? ""} is damaged or was changed`,
    { fix: "Replace the file with an intact copy" },
  );
}

/** An entry's header. A path or link target that does not fit is written in a pax header before it. */
export function header(entry: TarEntry): Buffer {
  const path = entry.kind === "directory" ? `${entry.path.replace(/\/$/, "")}/` : entry.path;
  const parts = split(path);
  const size = entry.kind === "bytes" ? entry.content.length : entry.kind === "file" ? entry.size : 0;
  const type = { directory: "5", link: "2", bytes: "0", file: "0" }[entry.kind];
  const { mode = defaultMode(entry.kind), target = "" } = entry as { mode?: number; target?: string };
  const head = ustar(parts ?? ["", path], { size, mode, type, target });
  const records = [
    ...(parts === undefined ? [paxRecord("path", path)] : []),
    ...(Buffer.byteLength(target) > 100 ? [paxRecord("linkpath", target)] : []),
  ];
  if (records.length === 0) return head;
  const pax = Buffer.from(records.join(""));
  const paxHead = ustar(["", "PaxHeader"], { size: pax.length, mode: 0o644, type: "x", target: "" });
  return Buffer.concat([paxHead, pax, padding(pax.length), head]);
}

/** The name, without its prefix, and the size in a header. */
export function parseHeader(head: Buffer): { readonly name: string; readonly size: number } {
  const name = head.toString("latin1", 0, 100).replaceAll("\0", "");
  const size =
    head[124] === 0x80
      ? Number(head.readBigUInt64BE(128))
      : Number.parseInt(head.toString("latin1", 124, 135), 8);
  return { name, size: Number.isSafeInteger(size) && size > 0 ? size : 0 };
}

/** The zeros that fill the last block of content. */
export function padding(size: number): Buffer {
  return Buffer.alloc((block - (size % block)) % block);
}

/** A stream costs more than reading a small file at once, which adds up over thousands of them. */
function chunksOf(path: string, size: number, start: number | undefined): AsyncIterable<Buffer> | Buffer[] {
  const highWaterMark = Math.min(size, 1 << 20);
  if (start === undefined)
    return size < 1 << 20 ? [readFileSync(path)] : createReadStream(path, { highWaterMark });
  return size === 0 ? [] : createReadStream(path, { highWaterMark, start, end: start + size - 1 });
}

/** A record starts with its own length, which includes the digits of that number. */
function paxRecord(key: string, value: string): string {
  const rest = ` ${key}=${value}\n`;
  const bytes = Buffer.byteLength(rest);
  return `${bytes + String(bytes + String(bytes).length).length}${rest}`;
}

function ustar(
  [prefix, name]: readonly [string, string],
  { size, mode, type, target }: { size: number; mode: number; type: string; target: string },
): Buffer {
  const head = Buffer.alloc(block);
  head.write(name, 0, 100);
  head.write(octal(mode, 8), 100);
  head.write(octal(0, 8), 108);
  head.write(octal(0, 8), 116);
  // Eleven octal digits end at 8 GiB. A larger size is binary, which the first bit marks.
  if (size < 8 ** 11) head.write(octal(size, 12), 124);
  else head.fill(0x80, 124, 125).writeBigUInt64BE(BigInt(size), 128);
  head.write(octal(0, 12), 136);
  head.write(" ".repeat(8), 148);
  head.write(type, 156);
  head.write(target, 157, 100);
  head.write("ustar\u000000", 257);
  head.write(prefix, 345, 155);
  const sum = head.reduce((total, byte) => total + byte, 0);
  head.write(`${sum.toString(8).padStart(6, "0")}\u0000 `, 148);
  return head;
}

/** A ustar header has 100 bytes for the name and 155 for its prefix. */
function split(path: string): readonly [string, string] | undefined {
  if (Buffer.byteLength(path) <= 100) return ["", path];
  for (let at = path.indexOf("/"); at > 0 && at < path.length - 1; at = path.indexOf("/", at + 1)) {
    const [prefix, name] = [path.slice(0, at), path.slice(at + 1)];
    if (Buffer.byteLength(prefix) <= 155 && Buffer.byteLength(name) <= 100) return [prefix, name];
  }
  return undefined;
}

function defaultMode(kind: TarEntry["kind"]): number {
  return { directory: 0o755, link: 0o777, bytes: 0o644, file: 0o644 }[kind];
}

function octal(value: number, width: number): string {
  return `${value.toString(8).padStart(width - 1, "0")}\u0000`;
}

import { closeSync, openSync, readSync } from "node:fs";
import { checkSize } from "../validation/input-limits.ts";
import { KeelsonError } from "../errors.ts";

const chunkBytes = 256 * 1024;

/**
 * Reads a file that the user named, but no more than `limit` bytes of it: a pipe or a device has no size to ask for.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if it is larger, and the file system's own error if it cannot be read
 */
export function readInput(path: string, limit: number, what: string): Buffer {
  const file = openSync(path, "r");
  try {
    const buffer = Buffer.allocUnsafe(chunkBytes);
    const chunks: Buffer[] = [];
    let length = 0;
    for (let read = readSync(file, buffer); read > 0; read = readSync(file, buffer)) {
      length += read;
      checkSize({ length }, limit, what);
      chunks.push(Buffer.from(buffer.subarray(0, read)));
    }
    return Buffer.concat(chunks);
  } finally {
    closeSync(file);
  }
}

/** Like `readInput`, but undefined if the file does not exist. Any other failure is thrown, so that nobody overwrites the file. */
export function readInputIfPresent(path: string, limit: number, what: string): Buffer | undefined {
  try {
    return readInput(path, limit, what);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw error;
  }
}

/** Like `readInput`, but undefined if the file is missing or unreadable. `ssh` skips its files in the same way. */
export function readInputIfReadable(path: string, limit: number, what: string): Buffer | undefined {
  try {
    return readInput(path, limit, what);
  } catch (error) {
    if (KeelsonError.is(error)) throw error;
    return undefined;
  }
}

/**
 * Reads a stream, and stops as soon as it exceeds the limit. `fetch` unpacks a response, so its headers do not tell the size.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if it is larger than the limit
 */
export async function readLimited(
  stream: AsyncIterable<Uint8Array> | null,
  limit: number,
  what: string,
): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of stream ?? []) {
    length += chunk.length;
    checkSize({ length }, limit, what);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

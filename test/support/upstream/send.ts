import { createReadStream } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import type { Reply } from "./exchange.ts";

/** Writes a reply, or the range of it that was asked for. Each chunk of the body waits for `onChunk`. */
export async function send(
  request: IncomingMessage,
  response: ServerResponse,
  { status, headers, body }: Reply,
  onChunk: (bytes: number) => Promise<void>,
): Promise<void> {
  const size = body?.size ?? 0;
  const range = status === 200 ? rangeOf(request.headers.range, size) : undefined;
  const { start, end } = range ?? { start: 0, end: size - 1 };
  if (range !== undefined && start > end) {
    response.writeHead(416, { "content-range": `bytes */${size}`, "content-length": 0 }).end();
    return;
  }
  response.writeHead(range === undefined ? status : 206, {
    "content-type": "application/octet-stream",
    "accept-ranges": "bytes",
    ...headers,
    "content-length": end - start + 1,
    ...(range && { "content-range": `bytes ${start}-${end}/${size}` }),
  });
  if (body === undefined || request.method === "HEAD") {
    response.end();
    return;
  }
  const source =
    "bytes" in body
      ? Readable.from([body.bytes.subarray(start, end + 1)])
      : createReadStream(body.path, { start, end, highWaterMark: 256 * 1024 });
  const counted = async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      await onChunk(chunk.length);
      yield chunk;
    }
  };
  // A client that goes away in the middle is no fault of the server.
  await pipeline(source, counted, response).catch(() => undefined);
}

function rangeOf(header: string | undefined, size: number): { start: number; end: number } | undefined {
  const [, first, last] = /^bytes=(\d+)-(\d*)$/.exec(header ?? "") ?? [];
  if (first === undefined) return undefined;
  return { start: Number(first), end: Math.min(last ? Number(last) : Infinity, size - 1) };
}

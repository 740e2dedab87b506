import { createHash } from "node:crypto";
import { createReadStream, createWriteStream } from "node:fs";
import { mkdir, rename, rm, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { pipeline } from "node:stream/promises";
import { KeelsonError } from "../../errors.ts";
import { sizeLimits } from "../../validation/input-limits.ts";
import { pickDefined } from "../../validation/pick-defined.ts";
import { readLimited } from "../read-input.ts";
import { DownloadError, redactedUrl, statusError } from "./download-error.ts";
import { request } from "./http.ts";
import type { HttpOptions, HttpResponse } from "./http.ts";
import { Retrier } from "./retry.ts";
import type { RetryOptions } from "./retry.ts";

export { isUnreachable } from "./download-error.ts";

export interface DownloaderOptions {
  readonly env?: NodeJS.ProcessEnv;
  /** Time to connect, in milliseconds; each retry gets as much again. @default 5000 */
  readonly connectTimeout?: number;
  /** How long a connection may be idle, in milliseconds. @default 30000 */
  readonly idleTimeout?: number;
  /** Further attempts after a broken connection or a server error. @default 5 */
  readonly retries?: number;
  /** Pause before the first retry, in milliseconds; it doubles. @default 500 */
  readonly pause?: number;
}

/** Supplies the `Authorization` header of a server's requests. */
export interface Authorizer {
  header(): string | undefined;
  /** Answers the `WWW-Authenticate` header of a 401. True if the request should be sent again. */
  renew(challenge: string): Promise<boolean>;
}

export interface DownloadOptions extends RetryOptions, Pick<HttpOptions, "method" | "body"> {
  readonly headers?: Readonly<Record<string, string>>;
  readonly authorizer?: Authorizer;
  /** Removed from a server's error text, which may quote the request. */
  readonly secrets?: readonly string[];
  /** CA certificates to trust in addition to Node's own, PEM. */
  readonly ca?: string | undefined;
  /** @default - nothing is checked */
  readonly sha256?: string;
  readonly onBytes?: (received: number, total: number | undefined) => void;
}

/** Sends the request of one attempt. */
type Send = (headers?: Readonly<Record<string, string>>) => Promise<HttpResponse>;

/** A new token can expire before it is used, so it is renewed this many times before a 401 is final. */
const maxRenewals = 3;

/** Downloads over HTTP: retries, resumes and verifies. Its methods throw KEELSON_DOWNLOAD_FAILED. */
export class Downloader {
  readonly #options: Required<DownloaderOptions>;
  readonly #retrier: Retrier;
  readonly #texts = new Map<string, Promise<string>>();

  constructor(options: DownloaderOptions = {}) {
    const defaults = { env: process.env, connectTimeout: 5000, idleTimeout: 30_000, retries: 5, pause: 500 };
    this.#options = { ...defaults, ...options };
    this.#retrier = new Retrier(this.#options);
  }

  /** A small public text, such as a list of checksums. Concurrent calls for one URL share a request. */
  async text(url: string, options: RetryOptions = {}): Promise<string> {
    const text =
      this.#texts.get(url) ??
      this.bytes(url, options)
        .then(({ bytes }) => bytes.toString())
        .finally(() => this.#texts.delete(url));
    this.#texts.set(url, text);
    return await text;
  }

  /** A small response, with its media type. */
  async bytes(
    url: string,
    options: DownloadOptions = {},
  ): Promise<{ bytes: Buffer; mediaType: string | undefined }> {
    return await this.#retry(url, options, async (send) => {
      const answer = await send();
      if (answer.status >= 300) throw await statusError(url, answer, secretsOf(options));
      const bytes = await readLimited(answer.body, sizeLimits.response, `"${redactedUrl(url)}"`);
      return { bytes, mediaType: answer.headers["content-type"]?.split(";")[0] };
    });
  }

  /** The status and headers of a response whose body is of no use. The statuses in `accepted` are not errors. */
  async status(
    url: string,
    options: DownloadOptions,
    accepted: readonly number[] = [],
  ): Promise<Omit<HttpResponse, "body">> {
    return await this.#retry(url, options, async (send) => {
      const answer = await send();
      if (answer.status >= 300 && !accepted.includes(answer.status))
        throw await statusError(url, answer, secretsOf(options));
      answer.body.destroy();
      return answer;
    });
  }

  /**
   * A file with its checksum verified; it appears under its name only when it is complete, and an interrupted download
   * resumes. Also throws KEELSON_CHECKSUM_MISMATCH.
   */
  async file(url: string, target: string, options: DownloadOptions = {}): Promise<void> {
    const part = `${target}.part`;
    await mkdir(dirname(target), { recursive: true });
    const isResumed = (await sizeOf(part)) > 0;
    await this.#complete(url, part, options);
    if (options.sha256 !== undefined) {
      const actual = await sha256Of(part);
      if (actual !== options.sha256) {
        await rm(part);
        // The partial download that was resumed may belong to a different file.
        if (isResumed) {
          await this.file(url, target, options);
          return;
        }
        throw new KeelsonError(
          "KEELSON_CHECKSUM_MISMATCH",
          `Cannot use "${redactedUrl(url)}": its SHA-256 is ${actual}, expected ${options.sha256}`,
        );
      }
    }
    await rename(part, target);
  }

  async #complete(url: string, part: string, options: DownloadOptions): Promise<void> {
    let furthest = await sizeOf(part);
    await this.#retry(url, options, async (send, advanced) => {
      try {
        await fetchRest(url, part, send, options);
      } finally {
        const size = await sizeOf(part);
        if (size > furthest) advanced();
        furthest = Math.max(furthest, size);
      }
    });
  }

  async #retry<T>(
    url: string,
    options: DownloadOptions,
    work: (send: Send, advanced: () => void) => Promise<T>,
  ): Promise<T> {
    const { env, idleTimeout } = this.#options;
    const { authorizer, ca, signal } = options;
    return await this.#retrier.run(url, options, async ({ number, onAnswer, advanced }) => {
      const connectTimeout = this.#options.connectTimeout * number;
      const content = pickDefined(options, ["method", "body"]);
      const http = { env, ca, connectTimeout, idleTimeout, signal, onAnswer, ...content };
      const send: Send = async (extra = {}) => {
        for (let renewals = 0; ; renewals += 1) {
          const authorization = authorizer?.header();
          const headers = { ...options.headers, ...extra, ...(authorization ? { authorization } : {}) };
          const answer = await request(url, { ...http, headers });
          // A host that the request was redirected to must not choose where credentials go.
          const isChallenge = answer.status === 401 && answer.url.host === new URL(url).host;
          if (!isChallenge || !authorizer || renewals === maxRenewals) return answer;
          const rejection = await statusError(url, answer, secretsOf(options));
          if (!(await authorizer.renew(answer.headers["www-authenticate"] ?? ""))) throw rejection;
        }
      };
      return await work(send, advanced);
    });
  }
}

/** The sha256 of a file, in hex. */
export async function sha256Of(path: string): Promise<string> {
  const hash = createHash("sha256");
  await pipeline(createReadStream(path, { highWaterMark: 1 << 20 }), hash);
  return hash.digest("hex");
}

async function fetchRest(url: string, part: string, send: Send, options: DownloadOptions): Promise<void> {
  const have = await sizeOf(part);
  const answer = await send(have > 0 ? { range: `bytes=${have}-` } : {});
  if (answer.status >= 300) {
    const error = await statusError(url, answer, secretsOf(options));
    // 416 means that the partial file is already complete. The checksum verifies that.
    if (answer.status === 416 && have > 0) return;
    throw error;
  }
  const resumes = answer.status === 206;
  let received = resumes ? have : 0;
  const length = answer.headers["content-length"];
  const total = length === undefined ? undefined : received + Number(length);
  answer.body.on("data", (chunk: Buffer) => {
    received += chunk.length;
    options.onBytes?.(received, total);
  });
  try {
    await pipeline(answer.body, createWriteStream(part, { flags: resumes ? "a" : "w" }));
  } catch (cause) {
    const { code, path, message } = cause as NodeJS.ErrnoException;
    if (code === "ENOSPC" || code === "EDQUOT")
      throw new KeelsonError("KEELSON_DISK_FULL", `Cannot write "${part}": the disk is full`, { cause });
    const state = `${message} after ${received}${total === undefined ? "" : ` of ${total}`} bytes`;
    throw new DownloadError(`download "${redactedUrl(url)}"`, state, { isTransient: path === undefined });
  }
}

function secretsOf({ secrets = [], authorizer }: DownloadOptions): readonly string[] {
  return [...(authorizer?.header()?.split(" ").slice(1) ?? []), ...secrets];
}

async function sizeOf(path: string): Promise<number> {
  return await stat(path).then(
    ({ size }) => size,
    () => 0,
  );
}

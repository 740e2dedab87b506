import { createHash } from "node:crypto";
import { AwsClient } from "aws4fetch";
import { KeelsonError, messageOf } from "../../internal/errors.ts";
import { readLimited } from "../../internal/toolchain/read-input.ts";
import { sizeLimits } from "../../internal/validation/input-limits.ts";
import { retry } from "../../internal/waiting/retry.ts";
import { unlessAborted } from "../../internal/waiting/unless-aborted.ts";
import type { Blob, BlobOptions, Blobs, WriteOptions } from "./blobs.ts";
import { parseError, parseListing } from "./s3-xml.ts";

/** A bucket, and how to reach it. */
export interface Bucket {
  readonly name: string;
  /** The prefix of all keys, without a trailing `/`. @default "" */
  readonly prefix?: string;
  /** @default "us-east-1" */
  readonly region?: string;
  /** The URL of an S3-compatible server other than AWS. Requests then use path-style addressing. */
  readonly endpoint?: string;
  /** Called for each request, because temporary credentials can expire during a rollout. */
  readonly credentials: () => Promise<Credentials>;
}

/** The keys that sign a request. */
export interface Credentials {
  readonly accessKeyId: string;
  /** A secret. */
  readonly secretAccessKey: string;
  /** For temporary credentials. A secret. */
  readonly sessionToken?: string;
}

/** The timeout of one attempt, including the response. */
const timeoutMs = 30_000;
const tries = 4;

/**
 * Error codes that S3 asks clients to retry although their HTTP status is 4xx: a concurrent write to the same key, or a
 * request that was sent too slowly.
 */
const transientCodes: ReadonlySet<string> = new Set([
  "ConditionalRequestConflict",
  "OperationAborted",
  "RequestTimeout",
]);

/** Stores blobs in an S3-compatible bucket. Requests and their payloads are signed with AWS Signature Version 4. */
export function s3Blobs(bucket: Bucket): Blobs {
  const { prefix = "", region = "us-east-1", credentials } = bucket;
  const base = addressOf(bucket, region);
  const place = `s3://${bucket.name}/${prefix}`;
  const keyOf = (name: string): string => (prefix === "" ? name : `${prefix}/${name}`);
  const sendRequest = (request: S3Request): Promise<Response> =>
    send({ credentials, region, base, place }, request);
  return {
    place,
    read: async (name, options) => {
      const response = await sendRequest({ verb: "read", method: "GET", key: keyOf(name), name, ...options });
      return response.status === 404
        ? undefined
        : await readLimited(response.body, sizeLimits.release, `"${name}" in ${place}`);
    },
    write: async (name, data, { ifAbsent = false, ...options }: WriteOptions = {}) => {
      // Servers that ignore If-None-Match would overwrite the object, so its existence is checked first.
      if (ifAbsent && (await modified(sendRequest, keyOf(name), name, options)) !== undefined) return;
      const headers: Readonly<Record<string, string>> = ifAbsent ? { "If-None-Match": "*" } : {};
      await sendRequest({ verb: "write", method: "PUT", key: keyOf(name), name, data, headers, ...options });
    },
    writtenAt: (name, options) => modified(sendRequest, keyOf(name), name, options),
    list: (start, options) => list(sendRequest, keyOf(start), prefix, options),
    remove: async (name, options) => {
      await sendRequest({ verb: "remove", method: "DELETE", key: keyOf(name), name, ...options });
    },
  };
}

type SendRequest = (request: S3Request) => Promise<Response>;

interface S3Request extends BlobOptions {
  /** For messages. */
  readonly verb: string;
  readonly name: string;
  readonly method: "GET" | "HEAD" | "PUT" | "DELETE";
  readonly key: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly data?: Buffer;
}

interface S3Connection {
  readonly credentials: Bucket["credentials"];
  readonly region: string;
  readonly base: string;
  readonly place: string;
}

/** A bucket name with dots does not match AWS's wildcard certificate, so it needs path-style addressing. */
function addressOf({ name, endpoint }: Bucket, region: string): string {
  if (endpoint !== undefined) return `${endpoint.replace(/\/$/u, "")}/${name}`;
  return name.includes(".")
    ? `https://s3.${region}.amazonaws.com/${name}`
    : `https://${name}.s3.${region}.amazonaws.com`;
}

async function modified(
  sendRequest: SendRequest,
  key: string,
  name: string,
  options: BlobOptions = {},
): Promise<Date | undefined> {
  const response = await sendRequest({ verb: "check", method: "HEAD", key, name, ...options });
  return response.status === 404 ? undefined : new Date(response.headers.get("Last-Modified") ?? 0);
}

async function list(
  sendRequest: SendRequest,
  start: string,
  prefix: string,
  options: BlobOptions = {},
): Promise<readonly Blob[]> {
  const blobs: Blob[] = [];
  for (let next: string | undefined = ""; next !== undefined;) {
    const query = {
      "list-type": "2",
      prefix: start,
      ...(next !== "" && { "continuation-token": next }),
    };
    const response = await sendRequest({
      verb: "list",
      method: "GET",
      key: "",
      name: start,
      query,
      ...options,
    });
    const page = parseListing(response.ok ? await textOf(response) : "");
    if (page === undefined) throw unavailable("list", start, "the response is not an S3 object listing");
    const cut = prefix === "" ? 0 : prefix.length + 1;
    blobs.push(...page.blobs.map((blob) => ({ ...blob, name: blob.name.slice(cut) })));
    ({ next } = page);
  }
  return blobs;
}

/** Sends a request with retries. 404 for a missing object and 412 for an existing one are returned, not thrown. */
function send(connection: S3Connection, request: S3Request): Promise<Response> {
  const { verb, name, signal } = request;
  const where = `${connection.place}: ${name}`;
  return retry({
    what: `${verb} ${name}`,
    signal,
    attempt: async () => {
      const response = await sendOnce(connection, request);
      if (response.ok || response.status === 412) return response;
      const { code, text } = parseError(await textOf(response), response.status);
      // A missing object is a normal result, but a missing bucket is an error.
      if (response.status === 404 && code !== "NoSuchBucket") return response;
      throw isTransient(response.status, code) ? new Error(text) : unavailable(verb, where, text);
    },
    pauseAfter: (error, attempts) => {
      if (KeelsonError.is(error)) return undefined;
      if (attempts === tries) throw unavailable(verb, where, reasonOf(error), error);
      return 100 * 2 ** attempts;
    },
  });
}

async function textOf({ body }: Response): Promise<string> {
  return String(await readLimited(body, sizeLimits.response, "the answer of the S3 server"));
}

function isTransient(status: number, code: string): boolean {
  return status >= 500 || status === 429 || transientCodes.has(code);
}

async function sendOnce({ credentials, region, base }: S3Connection, request: S3Request): Promise<Response> {
  const { method, key, query, headers, data, signal } = request;
  const late = AbortSignal.timeout(timeoutMs);
  const stop = signal === undefined ? late : AbortSignal.any([signal, late]);
  const keys = await unlessAborted(stop, credentials(), () => undefined);
  if (keys === undefined) throw new Error("the source of the AWS credentials did not answer in time");
  // `send` retries instead of the client, because it also covers failed connections.
  const client = new AwsClient({ ...keys, service: "s3", region, retries: 0 });
  const url = new URL(`${base}/${key}`);
  url.search = new URLSearchParams(query).toString();
  return await client.fetch(url.href, {
    method,
    headers: {
      ...headers,
      "X-Amz-Content-Sha256": createHash("sha256")
        .update(data ?? "")
        .digest("hex"),
    },
    ...(data !== undefined && { body: new Uint8Array(data) }),
    signal: stop,
  });
}

function reasonOf(error: unknown): string {
  const cause = (error as { cause?: unknown } | undefined)?.cause;
  const first = cause instanceof Error && cause.message !== "" ? cause : error;
  return messageOf(first);
}

function unavailable(verb: string, what: string, state: string, cause?: unknown): KeelsonError {
  return new KeelsonError("KEELSON_STORE_UNAVAILABLE", `Cannot ${verb} "${what}": ${state}`, { cause });
}

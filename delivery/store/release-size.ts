import { KeelsonError } from "../../internal/errors.ts";
import { sizeLimits } from "../../internal/validation/input-limits.ts";

/** Makes zlib stop at the limit. A megabyte of gzip can unpack to a gigabyte. */
export const unpackOptions = { maxOutputLength: sizeLimits.release };

/** Why zlib could not unpack a release. */
export const notUnpacked = `it is damaged, or unpacks to more than ${sizeLimits.release / 2 ** 20} MiB`;

/**
 * Returns a release's text if it can be unpacked again later.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT
 */
export function withinReleaseLimit(text: string): string {
  if (Buffer.byteLength(text) <= sizeLimits.release) return text;
  const message = `Cannot store the app's objects: they are larger than ${sizeLimits.release / 2 ** 20} MiB`;
  throw new KeelsonError("KEELSON_INVALID_INPUT", message, { fix: "Split the app into several Workloads" });
}

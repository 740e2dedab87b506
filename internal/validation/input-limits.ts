import { KeelsonError } from "../errors.ts";
import { isPlainObject } from "./is-record.ts";

const mebibyte = 1024 * 1024;

/** The largest size in bytes of each kind of file that users bring. docs/reference/limits.md lists them. */
export const sizeLimits = {
  kubeconfig: 16 * mebibyte,
  /** A key, certificate or token. */
  credential: mebibyte,
  knownHosts: 32 * mebibyte,
  /** A fleet's lock or facts. */
  fleet: 64 * mebibyte,
  /** The files of one `Manifests` construct together, or the output of Helm or Kustomize. */
  manifests: 64 * mebibyte,
  digests: 4 * mebibyte,
  envFile: 8 * mebibyte,
  /** One Kubernetes object as JSON. */
  object: 3 * mebibyte,
  /** An app's objects for one cluster as JSON, in the state or the release store. */
  release: 256 * mebibyte,
  /** A server's answer that is parsed in memory, such as an image's manifest or the result of a query. */
  response: 32 * mebibyte,
} as const;

/** The deepest nesting of objects and lists in any input. */
export const depthLimit = 200;

export const tooDeep = `the value is nested deeper than ${String(depthLimit)} levels, or contains itself`;

/**
 * Checks an input's size before anything parses it. A text counts one byte for each UTF-16 code unit.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if it is larger than the limit
 */
export function checkSize({ length }: { readonly length: number }, limit: number, what: string): void {
  if (length > limit) throw overLimit(what, `it is larger than ${String(limit / mebibyte)} MiB`);
}

/** The error for an input that exceeds a limit. */
export function overLimit(what: string, state: string): KeelsonError {
  return new KeelsonError("KEELSON_INVALID_INPUT", `Cannot read ${what}: ${state}`, {
    fix: "Check that it is the right file or address. docs/reference/limits.md lists the limits",
  });
}

/**
 * The path of the first value that is nested deeper than `depthLimit`, cut to its first keys; undefined if there is none.
 * A circular reference counts as too deep.
 */
export function findTooDeep(value: unknown, depth = 0): readonly string[] | undefined {
  if (!isContainer(value)) return undefined;
  if (depth === depthLimit) return [];
  for (const key of Object.keys(value)) {
    // A getter is not called, because it may declare a resource, as a cluster's `provider` does.
    const found = findTooDeep(Object.getOwnPropertyDescriptor(value, key)?.value, depth + 1);
    if (found !== undefined) return depth < shownKeys ? [key, ...found] : found;
  }
  return undefined;
}

const shownKeys = 3;

/** Class instances are skipped, because constructs and lazy values have circular references. */
function isContainer(value: unknown): value is object {
  return Array.isArray(value) || isPlainObject(value);
}

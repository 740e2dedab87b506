import { findTooDeep, sizeLimits, tooDeep } from "../../internal/validation/input-limits.ts";
import type { Draft } from "./draft.ts";
import type { FindingText } from "./exceptions.ts";

/** A Kubernetes size limit. */
export interface SizeLimit {
  readonly bytes: number;
  /** The limit as a sentence. */
  readonly rule: string;
  readonly fix: string;
}

/** `MaxSecretSize` of Kubernetes, which counts values and not keys. */
export const dataLimit: SizeLimit = {
  bytes: 1024 * 1024,
  rule: "a ConfigMap or Secret holds at most 1 MiB",
  fix: "Split the data, or put it into an image or a volume",
};

/** `TotalAnnotationSizeLimitB`, which counts keys and values. */
export const annotationsLimit: SizeLimit = {
  bytes: 256 * 1024,
  rule: "the annotations of an object hold at most 256 KiB",
  fix: "Move the data into a ConfigMap",
};

/** The API server's `MaxRequestBodyBytes`, which no flag changes. */
export const requestLimit: SizeLimit = {
  bytes: sizeLimits.object,
  rule: "the API server accepts at most 3 MiB in a request",
  fix: "Split the object",
};

/** The default of etcd's `--max-request-bytes`. */
export const etcdLimit: SizeLimit = {
  bytes: 1.5 * 1024 * 1024,
  rule: "by default etcd stores at most 1.5 MiB for an object",
  fix: "Split the object. If the cluster's etcd accepts larger requests, suppress this finding with the construct's `allow` property",
};

/** Describes a size that exceeds a limit. */
export function describeOversize(bytes: number, { rule, fix }: SizeLimit): FindingText {
  return { message: `the size is ${bytes.toLocaleString("en")} bytes, and ${rule}`, fix };
}

/** Checks the nesting of a value before anything recurses into it. Returns whether it is within the limit. */
export function checkDepth(draft: Draft, fieldPath: string, value: unknown): boolean {
  const keys = findTooDeep(value);
  if (keys === undefined) return true;
  draft.report("too-large", [fieldPath, ...keys].filter((key) => key !== "").join("."), {
    message: tooDeep,
    fix: "Remove the circular reference, or flatten the value",
  });
  return false;
}

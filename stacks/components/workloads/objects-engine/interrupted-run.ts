import { createHash } from "node:crypto";
import { isRecord } from "../../../../internal/validation/is-record.ts";
import { stableJson } from "../../../../internal/validation/stable-json.ts";
import { lateTokenStart } from "../../../../constructs/values/late.ts";
import type { KubeObject } from "../../../../internal/kube/model/object.ts";

/** The objects of a workload that a run was about to apply. */
export interface RunRecord {
  /** The run's ID. */
  readonly run: string;
  /** The digest of each object by its logical name; empty if the object cannot be compared. */
  readonly objects: Readonly<Record<string, string>>;
}

/**
 * A digest to compare an object between runs. Empty for objects with late values, and for Secrets, whose digest would
 * allow guessing.
 */
export function comparableDigest(object: KubeObject): string {
  const text = stableJson(object);
  if (object.kind === "Secret" || text.includes(lateTokenStart)) return "";
  return createHash("sha256").update(text).digest("hex").slice(0, 12);
}

/**
 * The objects that an interrupted run may have changed in the cluster without Pulumi recording it. Objects that this
 * run declares exactly as the interrupted one did are excluded, because Pulumi finishes those by itself.
 */
export function possiblyStaleObjects(
  objects: RunRecord["objects"],
  { last, finished }: { readonly last: unknown; readonly finished: unknown },
): ReadonlySet<string> {
  if (!isRunRecord(last) || last.run === finished) return new Set();
  const before = last.objects;
  return new Set(
    Object.entries(objects).flatMap(([name, digest]) => {
      const old = before[name];
      return old === undefined || (old === digest && digest !== "") ? [] : [name];
    }),
  );
}

function isRunRecord(value: unknown): value is RunRecord {
  return isRecord(value) && typeof value["run"] === "string" && isRecord(value["objects"]);
}

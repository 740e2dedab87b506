import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { notUnpacked, unpackOptions, withinReleaseLimit } from "../../delivery/store/release-size.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import { digestOfRelease } from "../../delivery/store/release-store.ts";
import { Seal } from "../../delivery/store/seal.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { compareStrings, stableJson } from "../../internal/validation/stable-json.ts";

/** An app's objects as Pulumi's state holds them: compressed, in the order of the release store. This is a secret. */
export function packManifests(objects: readonly KubeObject[]): string {
  const sorted = objects.toSorted((left, right) => compareStrings(keyOf(left), keyOf(right)));
  return gzipSync(withinReleaseLimit(stableJson(sorted))).toString("base64");
}

/** @throws KeelsonError KEELSON_RELEASE_UNREADABLE */
export function unpackManifests(packed: string): KubeObject[] {
  try {
    return JSON.parse(gunzipSync(Buffer.from(packed, "base64"), unpackOptions).toString()) as KubeObject[];
  } catch {
    // The parser's own error quotes the text, which holds Secrets.
    throw new KeelsonError(
      "KEELSON_RELEASE_UNREADABLE",
      `Cannot read a release in the stack's state: ${notUnpacked}`,
      {
        fix: "Restore an earlier version of the state with `pulumi stack import`",
      },
    );
  }
}

/** The digest of an app's objects. It is not a secret, because the values of Secrets cannot be guessed without the key. */
export function digestOfManifests(objects: readonly KubeObject[], digestKey: string): string {
  return digestOfRelease(objects, new Seal(createHash("sha256").update(digestKey).digest("hex")));
}

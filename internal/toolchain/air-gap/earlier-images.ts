// A bundle that an earlier keelson created has earlier patches of some images. A cluster that installs from it runs those.
import { closeSync, openSync, readSync } from "node:fs";
import { compareVersions, minorOf } from "../../../clusters/kubernetes-versions.ts";
import { nameAnnotation } from "../oci.ts";
import { releaseOfTag } from "../pinned-image.ts";
import { block, padding, parseHeader } from "../tar.ts";
import { leadingFiles } from "./format.ts";
import { limits, type Manifest } from "./layout.ts";

/** The wanted image if it is available, or else its latest other patch. An app may use an older one. Pure. */
export function patchAmong(available: readonly string[], wanted: string): string | undefined {
  if (available.includes(wanted)) return wanted;
  const patches = available.filter((image) => withoutPatch(image) === withoutPatch(wanted));
  return patches.toSorted((one, other) => compareVersions(releaseOf(other), releaseOf(one)))[0];
}

/**
 * The images that a bundle's index lists. Add-ons are rendered synchronously, so this verifies nothing: the caller must
 * check the images that it chooses against the verified bundle, which also explains why a file cannot be read.
 */
export function unverifiedImages(path: string): readonly string[] {
  try {
    const { manifests = [] } = JSON.parse(leadingFile(path, "index.json").toString()) as Manifest;
    return manifests.flatMap(({ annotations }) => annotations?.[nameAnnotation] ?? []).map(String);
  } catch {
    return [];
  }
}

function releaseOf(image: string): string {
  return releaseOfTag(image.slice(image.lastIndexOf(":")));
}

function withoutPatch(image: string): string {
  const [tagStart, release] = [image.lastIndexOf(":"), releaseOf(image)];
  return image.slice(0, tagStart) + image.slice(tagStart).replace(release, minorOf(release));
}

function leadingFile(path: string, name: (typeof leadingFiles)[number]): Buffer {
  const file = openSync(path, "r");
  const read = (position: number, length: number): Buffer => {
    const bytes = Buffer.alloc(Math.min(length, limits.documentBytes));
    return bytes.subarray(0, readSync(file, bytes, { position }));
  };
  const sizeAt = (position: number): number => parseHeader(read(position, block)).size;
  try {
    let at = 0;
    for (let before = leadingFiles.indexOf(name); before > 0; before -= 1) {
      const size = sizeAt(at);
      at += block + size + padding(size).length;
    }
    return read(at + block, sizeAt(at));
  } finally {
    closeSync(file);
  }
}

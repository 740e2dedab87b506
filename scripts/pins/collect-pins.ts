import { KeelsonError, type Problem, ProblemsError, throwIfAborted } from "../../internal/errors.ts";
import type { Target } from "../../internal/toolchain/artifact.ts";
import { isUnreachable } from "../../internal/toolchain/download/downloader.ts";
import { filesToFetch, pinNames, publishedChecksum } from "../../internal/toolchain/official-downloads.ts";
import type { Pins } from "../../internal/toolchain/pins.ts";
import { publishedDigest } from "../../internal/toolchain/registry/pull.ts";
import type { Toolchain } from "../../internal/toolchain/settings.ts";
import { shipped } from "./shipped.ts";

const architectures = ["amd64", "arm64"] as const;

/**
 * Asks upstream for the SHA-256 of every file and image of the listed versions, for every supported system. Pins are named
 * by their official URL, also when a mirror answers. A digest that differs from its pin is a problem: releases do not change.
 *
 * @throws ProblemsError with every file and image that is missing or has changed
 */
export async function collectPins(toolchain: Toolchain): Promise<Pins> {
  const found = new Map<string, string>();
  const problems: Problem[] = [];
  for (const [name, fetchDigest] of digestLookups(toolchain)) {
    throwIfAborted(toolchain.signal, "pin the toolchain");
    toolchain.progress(`Fetching the digest of ${name}`);
    try {
      const sha256 = await fetchDigest();
      if (sha256 === undefined) continue;
      const before = toolchain.pins.get(name);
      found.set(name, sha256);
      if (before === undefined || before === sha256) continue;
      const message = `its SHA-256 changed from ${before} to ${sha256}`;
      problems.push({ code: "KEELSON_CHECKSUM_MISMATCH", where: name, message });
    } catch (error) {
      if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED" || isUnreachable(error)) throw error;
      problems.push({ code: error.code, where: name, message: error.message });
    }
  }
  if (problems.length > 0) throw new ProblemsError("pin the toolchain", problems);
  return found;
}

/** Returns nothing for an image that exists, but is not to be pinned. */
type Lookup = () => Promise<string | undefined>;

/** A function that fetches each digest, by the name of its pin. */
function digestLookups(toolchain: Toolchain): ReadonlyMap<string, Lookup> {
  const lookups = new Map<string, Lookup>();
  const addImage = (image: string, isUnpinned = false): void => {
    lookups.set(image, async () => {
      const digest = await publishedDigest(image, toolchain, isUnpinned ? ["amd64"] : architectures);
      return isUnpinned ? undefined : digest;
    });
  };
  for (const { image, isUnpinned, binaries, isTool = false } of shipped()) {
    if (image !== undefined) addImage(image, isUnpinned);
    if (binaries?.download === undefined) continue;
    for (const target of targetsOf(isTool ? ["linux", "darwin"] : ["linux"])) {
      const download = binaries.download(toolchain.places, target);
      if (download.kind === "image") addImage(download.image);
      const names = pinNames({ ...binaries, target });
      for (const [index, file] of filesToFetch(download).entries())
        lookups.set(names[index] ?? file.url, () => publishedChecksum(file, toolchain));
    }
  }
  return lookups;
}

function targetsOf(systems: readonly Target["os"][]): readonly Target[] {
  return systems.flatMap((os) => architectures.map((arch) => ({ os, arch })));
}

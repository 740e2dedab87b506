import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { debianReleases } from "../../internal/machines/debian-sources.ts";
import { packagesDigest } from "../../internal/machines/nspawn/package-archive.ts";
import { namesIn } from "../../internal/machines/records.ts";
import { rootDigest } from "../../internal/machines/nspawn/root-image.ts";

/** The names of keelson's cache entries. Those that a killed run left incomplete end with `.partial`. */
const ours = /^[0-9a-f]{16}(\.\d+\.partial)?$/;

/** Root images and packages in the cache that are not this version's, and that no machine or mirror works with. */
export async function staleImages(cache: string): Promise<readonly string[]> {
  const candidates = [
    ...(await others(join(cache, "roots"), debianReleases.map(rootDigest))),
    ...(await others(
      join(cache, "packages"),
      debianReleases.map((release) => packagesDigest(release)),
    )),
  ];
  if (candidates.length === 0) return [];
  const texts = await processTexts();
  return candidates.filter((path) => !texts.some((text) => text.includes(path)));
}

async function others(folder: string, wanted: readonly string[]): Promise<readonly string[]> {
  const names = await namesIn(folder);
  return names.filter((name) => ours.test(name) && !wanted.includes(name)).map((name) => join(folder, name));
}

/** The command line and mounts of every process. A running machine's root appears in one of them. */
async function processTexts(): Promise<readonly string[]> {
  const pids = (await namesIn("/proc")).filter((name) => /^\d+$/.test(name));
  const files = pids.flatMap((pid) => [`/proc/${pid}/cmdline`, `/proc/${pid}/mountinfo`]);
  return await Promise.all(files.map((path) => readFile(path, "utf8").catch(() => "")));
}

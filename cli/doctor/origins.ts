import { glob, readFile } from "node:fs/promises";
import { join } from "node:path";
import { isRecord } from "../../internal/validation/is-record.ts";
import { currentArtifacts } from "../../internal/toolchain/current-artifacts.ts";
import type { StackCluster } from "../stack/clusters.ts";

const notOfficial =
  "Images that keelson built from source carry the official names, but are not the official images: they may be older releases and lack features";

/** Describes where a cluster's binaries and images come from, according to its stack. */
export function clusterOrigin({
  cluster,
  artifacts,
}: Pick<StackCluster, "cluster" | "artifacts">): readonly string[] {
  const subject = `Artifacts of ${cluster.name}:`;
  if (artifacts === undefined) return [`${subject} the stack does not record their origin yet`];
  const pinned = `${Object.keys(artifacts.digests).length} pinned by digest`;
  return artifacts.origin === "upstream"
    ? [`${subject} official downloads (origin "upstream"), ${pinned}`]
    : [`${subject} built from source (origin "build"), ${pinned}`, notOfficial];
}

/** Lists which cached binaries are official downloads and which were built. */
export async function cacheOrigins(cache: string): Promise<readonly string[]> {
  const [official, built] = [new Set<string>(), new Set<string>()];
  const folder = join(cache, "artifacts");
  for await (const path of glob("*/*/record.json", { cwd: folder })) {
    const [, name, version] = /^(.+)\/(.+)-(?:linux|darwin)-\w+-[0-9a-f]{12}\//.exec(path) ?? [];
    const record = await readRecord(join(folder, path));
    if (name === undefined || version === undefined || record === undefined) continue;
    if (isOfficial(name, record)) official.add(`${name} ${downloadedVersion(record) ?? version}`);
    else built.add(`${name} ${version}`);
  }
  const line = (title: string, names: ReadonlySet<string>): readonly string[] =>
    names.size === 0 ? [] : [`${title}: ${[...names].sort().join(", ")}`];
  return [
    ...line("Cached official downloads", official),
    ...line("Cached builds (from source, conda-forge or PyPI), not official", built),
  ];
}

/**
 * Releases up to 0.5.0 named a download after the version that can be built, although the image that it was extracted
 * from may be newer.
 */
function downloadedVersion({ pins }: Readonly<Record<string, unknown>>): string | undefined {
  return /:v(\d+\.\d+\.\d+)"/.exec(JSON.stringify(pins ?? {}))?.[1];
}

function isOfficial(name: string, { source, pins }: Readonly<Record<string, unknown>>): boolean {
  if (source !== "download") return false;
  // Earlier versions recorded no pins, and also recorded conda-forge and PyPI packages as downloads.
  return pins !== undefined || currentArtifacts().some((each) => each.name === name && each.download);
}

async function readRecord(path: string): Promise<Readonly<Record<string, unknown>> | undefined> {
  try {
    const record: unknown = JSON.parse(await readFile(path, "utf8"));
    return isRecord(record) ? record : undefined;
  } catch {
    return undefined;
  }
}

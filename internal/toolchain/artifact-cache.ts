import { chmod, mkdir, readFile, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type AnyArtifact, downloadedVersionOf, type ResolvedArtifact } from "./artifact.ts";
import { artifactFolder, upstreamFolder } from "./go-module.ts";
import { withLock } from "./lock.ts";
import { pinNames } from "./official-downloads.ts";
import { pinOf } from "./pins.ts";
import type { Origin, Toolchain } from "./settings.ts";
import { describeFile, findChanged } from "./verify.ts";
import type { FileDigest } from "./verify.ts";

/** The `record.json` of a cached artifact. Paths are relative to the artifact's folder. */
interface CacheRecord {
  readonly source: "download" | "build";
  readonly files: readonly FileDigest[];
  /** The digests that a download was verified by. */
  readonly pins?: Readonly<Record<string, string | undefined>>;
}

/**
 * Returns the verified artifact if the cache has it for the toolchain's origin. Without an origin, downloads are
 * preferred.
 */
export async function readCached(
  artifact: AnyArtifact,
  { cache, sources, origin, pins }: Pick<Toolchain, "cache" | "sources" | "origin" | "pins">,
): Promise<ResolvedArtifact | undefined> {
  if (!sources.includes("cache")) return undefined;
  for (const each of origin ? [origin] : (["upstream", "build"] as const)) {
    const directory = join(cache, "artifacts", await folderOf(artifact, each));
    const record = await readRecord(artifact, directory);
    if (record === undefined || (origin === "build" && record.source === "download")) continue;
    if (Object.entries(record.pins ?? {}).some(([name, sum]) => (pins.get(name) ?? sum) !== sum)) continue;
    const found = fromRecord(artifact, record, directory, true);
    if ((await findChanged(Object.values(found.files), cache)).length === 0) return found;
  }
  return undefined;
}

/**
 * Returns the cached artifact. If there is none, `make` fills a temporary folder, which is then renamed into the
 * cache.
 */
export async function cachedOrCreated(
  artifact: AnyArtifact,
  toolchain: Toolchain & { readonly origin: Origin },
  make: (draft: string) => Promise<void>,
): Promise<ResolvedArtifact> {
  const { cache, origin, progress, signal } = toolchain;
  const cached = await readCached(artifact, toolchain);
  if (cached) return cached;
  const folder = await folderOf(artifact, origin);
  const directory = join(cache, "artifacts", folder);
  const draft = `${directory}.tmp`;
  const work = async (): Promise<ResolvedArtifact> => {
    // Another process may have created it while this one waited for the lock.
    const made = await readCached(artifact, toolchain);
    if (made) return made;
    await rm(draft, { recursive: true, force: true });
    await mkdir(draft, { recursive: true });
    try {
      await make(draft);
      const record = await writeRecord(artifact, draft, toolchain);
      await rm(directory, { recursive: true, force: true });
      await rename(draft, directory);
      return fromRecord(artifact, record, directory, false);
    } finally {
      await rm(draft, { recursive: true, force: true });
    }
  };
  const lock = join(cache, "locks", `${folder.replace("/", "-")}.lock`);
  const options = { onWait: progress, ...(signal ? { signal } : {}) };
  return await withLock(lock, `prepare ${artifact.name} ${artifact.version}`, work, options);
}

async function folderOf(artifact: AnyArtifact, origin: Origin): Promise<string> {
  return origin === "upstream" ? upstreamFolder(artifact) : await artifactFolder(artifact);
}

async function writeRecord(artifact: AnyArtifact, draft: string, toolchain: Toolchain): Promise<CacheRecord> {
  const files: FileDigest[] = [];
  for (const file of artifact.files) {
    await chmod(join(draft, file), 0o755);
    files.push({ ...(await describeFile(join(draft, file))), path: file });
  }
  let record: CacheRecord = { source: "build", files };
  if (toolchain.origin === "upstream") {
    const pins = pinNames(artifact).map(async (name) => [name, await pinOf(name, toolchain)] as const);
    record = { source: "download", files, pins: Object.fromEntries(await Promise.all(pins)) };
  }
  await writeFile(join(draft, "record.json"), `${JSON.stringify(record, undefined, 2)}\n`);
  return record;
}

async function readRecord(artifact: AnyArtifact, directory: string): Promise<CacheRecord | undefined> {
  try {
    const record = JSON.parse(await readFile(join(directory, "record.json"), "utf8")) as CacheRecord;
    // Earlier versions kept official downloads in the folders of builds, and called conda-forge and PyPI downloads too.
    const isPackaged =
      "wheel" in artifact ||
      record.files.every(({ path, sha256 }) => artifact.condaForge?.sha256[path] === sha256);
    return isPackaged && record.pins === undefined ? { ...record, source: "build" } : record;
  } catch {
    return undefined;
  }
}

function fromRecord(
  artifact: AnyArtifact,
  { source, files }: CacheRecord,
  directory: string,
  isCached: boolean,
): ResolvedArtifact {
  const entries = files.map((file) => [file.path, { ...file, path: join(directory, file.path) }] as const);
  const version = source === "download" ? downloadedVersionOf(artifact) : artifact.version;
  return { name: artifact.name, version, source, isCached, directory, files: Object.fromEntries(entries) };
}

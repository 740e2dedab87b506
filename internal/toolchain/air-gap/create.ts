import type { KeyObject } from "node:crypto";
import { createWriteStream } from "node:fs";
import { mkdir, rm } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import type { Registries } from "../../../clusters/settings/registries.ts";
import { throwIfAborted } from "../../errors.ts";
import manifest from "../../../package.json" with { type: "json" };
import { localTarget } from "../artifact.ts";
import type { BundleFactories } from "../bundle/entry.ts";
import { withLock } from "../lock.ts";
import { type Blob, descriptor } from "../oci.ts";
import { settings, type Toolchain, type ToolchainOptions } from "../settings.ts";
import { tar, type TarEntry } from "../tar.ts";
import { describeFile } from "../verify.ts";
import { defaultKubernetes } from "../versions.ts";
import { collectHosts, type WantedHosts } from "./collect-hosts.ts";
import { ImageCollection } from "./collect-images.ts";
import { collectPackages } from "./collect-packages.ts";
import type { Tools } from "./collect-tools.ts";
import type { Contents, PackageContents } from "./format.ts";
import { fullImageName } from "./image-name.ts";
import type { ImageUse } from "./needs.ts";
import { contains } from "./project-files.ts";
import { unpackScript } from "./unpack-script.ts";
import { fileBlob, writeAirGapBundle } from "./write.ts";

/** What an air-gap bundle is to have. */
export interface BundleOrder extends WantedHosts, Pick<Contents, "stack"> {
  readonly images: readonly ImageUse[];
  /** The OS packages. @default - none */
  readonly packages?: { readonly os: string; readonly names: readonly string[] };
  readonly tools: Tools;
  readonly project: {
    readonly entries: readonly TarEntry[];
    /** The folder that the entries come from. */
    readonly root: string;
    /** The folder of Pulumi.yaml. */
    readonly directory: string;
    /** The folder that the program runs in. */
    readonly workingDirectory: string;
  };
}

/** Downloads what an air-gap bundle needs, and writes it. After a failure, the next attempt keeps what was downloaded. */
export async function createAirGapBundle(
  { path, key }: { readonly path: string; readonly key: KeyObject },
  order: BundleOrder,
  given: ToolchainOptions,
  makers?: BundleFactories,
): Promise<{ readonly digest: string; readonly contents: Contents }> {
  const { clusters, architectures, tools, project } = order;
  const registries = Object.assign({}, ...clusters.map((cluster) => cluster.registries)) as Registries;
  const mirror = clusters.map(({ artifacts }) => artifacts?.mirror).find((url) => url !== undefined);
  const options = { ...given, registries, mirror: mirror ?? given.mirror };
  const toolchain = settings(options);
  const { cache, progress, signal } = toolchain;
  const staging = resolve(cache, "air-gap", "staging");
  const work = async (): ReturnType<typeof createAirGapBundle> => {
    await mkdir(staging, { recursive: true });
    // These are small, and fail if apt's sources lack an architecture.
    const packages = await packagesOf(order, staging, toolchain);
    const images = new ImageCollection();
    const { hosts, files } = await collectHosts(order, images, options, makers);
    // Another run's pull would delete these layers from the cache's own folder for blobs.
    await images.pull(order.images, architectures, { ...toolchain, cache: staging });
    progress("Adding Node, Pulumi, the project and its npm packages");
    const archives = [
      await gzipped(tools.entries, join(staging, "tools.tar.gz"), signal),
      await gzipped(project.entries, join(staging, "project.tar.gz"), signal),
    ];
    const contents: Contents = {
      keelson: manifest.version,
      defaultKubernetes,
      stack: order.stack,
      hosts,
      appImages: [...new Set(order.images.map(({ image }) => fullImageName(image)))].sort(),
      packages: packages.map((each) => ({ ...each, blob: descriptor(each.blob) })),
      computer: localTarget(),
      tools: tools.versions,
    };
    const script = unpackScript({
      computer: contents.computer,
      archives: archives.map(({ digest }) => digest),
      project: relative(project.root, project.directory),
      links: linksOf(order),
    });
    const all = [...files, ...packages.map(({ blob }) => blob), ...archives];
    const digest = await writeAirGapBundle(
      path,
      { contents, images: images.stored(), files: all, script },
      key,
      toolchain,
    );
    await rm(staging, { recursive: true, force: true });
    return { digest, contents };
  };
  const lock = join(cache, "locks", "air-gap-create.lock");
  return await withLock(lock, `create bundle ${path}`, work, { onWait: progress, ...(signal && { signal }) });
}

async function packagesOf(
  { packages, architectures }: BundleOrder,
  staging: string,
  toolchain: Toolchain,
): Promise<readonly (PackageContents & { readonly blob: Blob })[]> {
  if (packages === undefined) return [];
  const { os, names } = packages;
  const all = [];
  for (const arch of architectures) {
    toolchain.progress(`Adding the packages of ${os} for ${arch}`);
    const folder = join(staging, `${os}-${arch}`);
    all.push({ os, arch, ...(await collectPackages(names, { arch, folder }, toolchain)) });
  }
  return all;
}

/** The paths inside the project at which its clusters expect the bundle. */
function linksOf({ clusters, project: { root, workingDirectory } }: BundleOrder): readonly string[] {
  const files = clusters.flatMap(({ artifacts }) => artifacts?.bundle?.file ?? []);
  const inside = files.map((file) => resolve(workingDirectory, file)).filter((path) => contains(root, path));
  return [...new Set(inside.map((path) => relative(root, path)))];
}

/** Every computer has gzip. Its fastest level takes a third of the default's time, for a tenth more size. */
async function gzipped(
  entries: readonly TarEntry[],
  path: string,
  signal: AbortSignal | undefined,
): Promise<Blob> {
  const gzip = createGzip({ level: 1, chunkSize: 1 << 20 });
  await pipeline(batched(tar(entries)), gzip, createWriteStream(path), { ...(signal && { signal }) }).catch(
    (error: unknown) => {
      throwIfAborted(signal, "create a bundle");
      throw error;
    },
  );
  return fileBlob(await describeFile(path));
}

/** zlib hands each chunk to another thread, which for a tar header takes longer than compressing it. */
async function* batched(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let [batch, size]: [Buffer[], number] = [[], 0];
  for await (const chunk of chunks) {
    batch.push(chunk);
    size += chunk.length;
    if (size < 1 << 20) continue;
    yield Buffer.concat(batch);
    [batch, size] = [[], 0];
  }
  yield Buffer.concat(batch);
}

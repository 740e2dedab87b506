import { join } from "node:path";
import { highestVersions } from "../../../clusters/runtime-versions.ts";
import { KeelsonError } from "../../errors.ts";
import type { Arch } from "../artifact.ts";
import { type Bundle, type BundleFile, withoutUpstream } from "../bundle/bundle.ts";
import { Bundles } from "../bundle/bundles.ts";
import { revisionOf } from "../bundle/contents.ts";
import type { BundleFactories } from "../bundle/entry.ts";
import { type Blob, descriptor, nameAnnotation } from "../oci.ts";
import type { Origin, ToolchainOptions } from "../settings.ts";
import { releaseOf } from "../versions.ts";
import type { ImageCollection } from "./collect-images.ts";
import type { HostContents, StoredFile } from "./format.ts";
import { Layout, type Manifest } from "./layout.ts";
import type { ClusterNeeds } from "./needs.ts";
import { fileBlob } from "./write.ts";

export interface WantedHosts {
  readonly clusters: readonly ClusterNeeds[];
  /** Kubernetes versions in addition to the clusters' own. */
  readonly kubernetes: readonly string[];
  readonly architectures: readonly Arch[];
}

/** Downloads or builds the binaries and images of the clusters' hosts. The images are added to the collection. */
export async function collectHosts(
  { clusters, kubernetes, architectures }: WantedHosts,
  images: ImageCollection,
  options: ToolchainOptions,
  makers?: BundleFactories,
): Promise<{ readonly hosts: readonly HostContents[]; readonly files: readonly Blob[] }> {
  const extraImages = [...new Set(clusters.flatMap((cluster) => cluster.extraImages))].sort();
  const releases = [...clusters.map((cluster) => cluster.kubernetes), ...kubernetes].map(releaseOf);
  // A bundle has one set of binaries per Kubernetes version, which must satisfy every cluster.
  const minVersions = highestVersions(clusters.map(({ artifacts }) => artifacts?.minVersions));
  const hosts: HostContents[] = [];
  const blobs: Blob[] = [];
  let origin = commonOrigin(clusters);
  for (const release of new Map(releases.map((each) => [each.kubernetes, each])).values()) {
    for (const arch of architectures) {
      options.onProgress?.(`Adding Kubernetes ${release.kubernetes} for ${arch}`);
      const bundles = new Bundles({ ...options, extraImages, origin }, makers);
      const host = { arch, role: "controlPlane", installedOrigin: () => Promise.resolve(undefined) } as const;
      const bundle = await bundles.get(release.kubernetes, {
        cluster: { name: "", artifacts: { minVersions } },
        host,
      });
      const files: StoredFile[] = [];
      for (const file of bundle.files) {
        const { size, blob } = await store(bundle, file, arch, images);
        const { path: _path, ...described } = withoutUpstream(file);
        const isExtra = file.kind === "images" && extraImages.some((name) => name === file.name);
        files.push({ ...described, size, isExtra, ...(blob && { blob: descriptor(blob) }) });
        if (blob) blobs.push(blob);
      }
      origin = bundle.origin ?? "upstream";
      const revision = await revisionOf({ ...release, minVersions }, arch, origin);
      const digests = bundles.used?.digests ?? {};
      hosts.push({ kubernetes: release.kubernetes, arch, origin, revision, digests, files });
    }
  }
  return { hosts, files: blobs };
}

async function store(
  { directory, prepare }: Bundle,
  file: BundleFile,
  arch: Arch,
  images: ImageCollection,
): Promise<{ readonly size: number; readonly blob?: Blob }> {
  const [{ size, sha256 } = file] = (await prepare?.([file])) ?? [];
  const path = join(directory, file.path);
  if (file.kind !== "images") return { size, blob: fileBlob({ path, size, sha256 }) };
  const layout = await Layout.open(path);
  const { manifests = [] } = JSON.parse((await layout.file("index.json")).toString()) as Manifest;
  for (const each of manifests)
    images.add(each.annotations?.[nameAnnotation] ?? "", arch, await layout.image(each));
  return { size };
}

/** A built image has the official name, so one layout cannot hold both. */
function commonOrigin(clusters: readonly ClusterNeeds[]): Origin | undefined {
  const [origin, other] = new Set(clusters.flatMap(({ artifacts }) => artifacts?.origin ?? []));
  if (other === undefined) return origin;
  throw new KeelsonError(
    "KEELSON_NOT_SUPPORTED",
    "Cannot create a bundle: the program's clusters have different values in artifacts.origin",
    { fix: "Use one origin for all clusters, or move some of them to another stack" },
  );
}

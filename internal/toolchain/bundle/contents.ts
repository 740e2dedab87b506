import { createHash } from "node:crypto";
import { compareVersions } from "../../../clusters/kubernetes-versions.ts";
import { runtimeVersions } from "../../../clusters/runtime-versions.ts";
import { type Arch, type Artifact, forHosts } from "../artifact.ts";
import type { BundleFile, BundleRole } from "./bundle.ts";
import { recipeDigest } from "../go-module.ts";
import { cniPluginNames, cniPlugins, containerd, etcd, runc } from "../host-binaries.ts";
import { calicoCni } from "../image-binaries.ts";
import { imageRecipes } from "../image-recipes.ts";
import { imageDigest } from "../images.ts";
import { kubernetesNode } from "../kubernetes.ts";
import { officialSites, type Origin } from "../settings.ts";
import { kubectl } from "../tools.ts";
import type { HostRelease } from "../versions.ts";

/** One binary of a bundle. */
export interface BundleBinary {
  readonly artifact: Artifact;
  readonly file: string;
  readonly kind: "binary" | "cniPlugin";
  readonly role: BundleRole;
}

/** The binaries of a Kubernetes version that hosts get as files. */
export function bundleBinaries(release: HostRelease, arch: Arch = "amd64"): readonly BundleBinary[] {
  const node = (artifact: Artifact, file: string): BundleBinary => ({
    artifact: forHosts(artifact, arch),
    file,
    kind: "binary",
    role: "node",
  });
  const server = (artifact: Artifact, file: string): BundleBinary => ({
    ...node(artifact, file),
    role: "controlPlane",
  });
  const plugin = (artifact: Artifact, file: string): BundleBinary => ({
    ...node(artifact, file),
    kind: "cniPlugin",
  });
  const kubernetes = kubernetesNode(release.kubernetes);
  const runtime = runtimeVersions(release.minVersions);
  const daemon = containerd(runtime.containerd);
  return [
    ...kubernetes.files.map((file) => node(kubernetes, file)),
    ...daemon.files.map((file) => node(daemon, file)),
    node(runc(runtime.runc), "runc"),
    server(kubectl(release.kubernetes), "kubectl"),
    server(etcd(release.etcd), "etcdctl"),
    server(etcd(release.etcd), "etcdutl"),
    ...cniPluginNames.map((file) => plugin(cniPlugins(), file)),
    plugin(calicoCni(), "calico"),
  ];
}

/** A binary as a file of a bundle, before its origin and digest are known. */
export function placeholderFile({ artifact, file, kind, role }: BundleBinary): BundleFile {
  const path = `${kind === "binary" ? "bin" : "cni"}/${file}`;
  return { name: file, kind, path, version: artifact.version, source: "build", size: 0, sha256: "", role };
}

/** Describes each of these binaries that is older than the cluster's `artifacts.minVersions` allows. Pure. */
export function belowMinimum(
  { minVersions = {} }: HostRelease,
  files: readonly Pick<BundleFile, "name" | "version">[],
): readonly string[] {
  const minimums: Readonly<Record<string, string | undefined>> = { ...minVersions };
  return files.flatMap(({ name, version }) => {
    const minimum = minimums[name];
    if (minimum === undefined || compareVersions(version, minimum) >= 0) return [];
    return `${name} ${version}, but artifacts.minVersions.${name} is ${minimum}`;
  });
}

/** The folder of a bundle below `bundles` in the cache. The name changes whenever the contents do. */
export async function bundleFolder(
  release: HostRelease,
  arch: Arch = "amd64",
  origin: Origin = "build",
): Promise<string> {
  const hash = createHash("sha256");
  for (const { artifact, ...program } of bundleBinaries(release, arch)) {
    const source =
      origin === "build" ? await recipeDigest(artifact) : artifact.download?.(officialSites, artifact.target);
    hash.update(JSON.stringify([program, source]));
  }
  for (const recipe of imageRecipes(release))
    hash.update(origin === "build" ? await imageDigest(recipe, arch) : recipe.name);
  return `${release.kubernetes}-${arch}-${hash.digest("hex").slice(0, 12)}`;
}

const revisions = new Map<string, Promise<string>>();

/** Like `bundleFolder`, but computed once, because every worker of a fleet asks for it. */
export function revisionOf(release: HostRelease, arch: Arch, origin: Origin): Promise<string> {
  const key = JSON.stringify([release, arch, origin]);
  const revision = revisions.get(key) ?? bundleFolder(release, arch, origin);
  revisions.set(key, revision);
  return revision;
}

/** Digest over the paths and digests of files. */
export function digestOf(files: readonly BundleFile[]): string {
  const hash = createHash("sha256");
  for (const { path, sha256 } of files.toSorted((a, b) => (a.path < b.path ? -1 : 1)))
    hash.update(`${path} ${sha256}\n`);
  return hash.digest("hex");
}

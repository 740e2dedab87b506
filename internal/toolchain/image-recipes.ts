import { KeelsonError } from "../errors.ts";
import type { AnyArtifact, Artifact } from "./artifact.ts";
import type { BundleImages, BundleRole } from "./bundle/bundle.ts";
import { etcd } from "./host-binaries.ts";
import { calicoNode, coredns, demo, example, flannel, pause } from "./image-binaries.ts";
import { kubernetesServers } from "./kubernetes.ts";
import type { ImageConfig } from "./oci.ts";
import { configOf, officialImage } from "./official-images.ts";
import { artifactOf, type PinnedImage } from "./pinned-image.ts";
import { platformImages } from "./platform-images.ts";
import { versions } from "./versions.ts";
import type { KubernetesRelease } from "./versions.ts";

/** An image's official name, and how to compose it locally when no registry is reachable. */
export interface ImageRecipe<Programs = AnyArtifact> {
  /** The full name, with registry and tag. */
  readonly name: string;
  readonly role: BundleRole;
  readonly artifact: Programs;
  /** The path of each binary in the image, which is the same as in the official image. */
  readonly programs: Readonly<Record<string, string>>;
  /** Whether it needs the base layer, with a shell and the iptables and nftables tools. */
  readonly hasBase: boolean;
  readonly config: ImageConfig;
  /** False for an image that no registry has. */
  readonly isPublic: boolean;
}

/**
 * The names that manifests and kubeadm use.
 *
 * @param choose may replace each official name
 */
export function imageNames(
  release: KubernetesRelease,
  choose = (name: string): string => name,
): BundleImages {
  const calicoNode = choose(`quay.io/calico/node:v${versions.calico}`);
  return {
    pause: choose(`registry.k8s.io/pause:${release.pause}`),
    coredns: choose(`registry.k8s.io/coredns/coredns:v${release.coredns}`),
    etcd: choose(`registry.k8s.io/etcd:${release.etcd}${release.etcdSuffix}`),
    kubeProxy: `registry.k8s.io/kube-proxy:v${release.kubernetes}`,
    flannel: choose(`ghcr.io/flannel-io/flannel:v${versions.flannel}`),
    calicoNode,
    // The plugin is a file of the bundle, so no node needs an image that brings it.
    calicoCni: calicoNode,
  };
}

/** The images of a Kubernetes version. */
export function imageRecipes(release: KubernetesRelease): readonly ImageRecipe<Artifact>[] {
  const names = imageNames(release);
  const servers = kubernetesServers(release.kubernetes);
  return [
    officialRecipe(names.pause, pause(release.pause)),
    officialRecipe(names.coredns, coredns(release.coredns)),
    officialRecipe(names.kubeProxy, servers),
    officialRecipe(names.flannel, flannel()),
    officialRecipe(names.calicoNode, calicoNode()),
    ...["kube-apiserver", "kube-controller-manager", "kube-scheduler"].map((program) =>
      officialRecipe(`registry.k8s.io/${program}:v${release.kubernetes}`, servers, "controlPlane"),
    ),
    officialRecipe(names.etcd, etcd(release.etcd), "controlPlane"),
  ];
}

/** The images in addition to those of Kubernetes: sample apps and platform add-ons. */
export const extraImageNames = [
  "demo",
  "example",
  ...(Object.keys(platformImages) as (keyof typeof platformImages)[]),
] as const;
export type ExtraImage = (typeof extraImageNames)[number];

/** The recipe of an extra image. */
export function extraImageRecipe(name: ExtraImage): ImageRecipe {
  if (name !== "demo" && name !== "example") return platformRecipe(name, platformImages[name]);
  const artifact = { demo, example }[name]();
  const program = `keelson-${name}`;
  const image = {
    binaries: { [program]: program },
    entrypoint: [`/${program}`],
    user: "65532:65532",
  } as const;
  return {
    name: `keelson.dev/${name}:${artifact.version}`,
    role: "node",
    artifact,
    programs: image.binaries,
    hasBase: false,
    config: { ...configOf(image), ExposedPorts: { "8080/tcp": {} } },
    isPublic: false,
  };
}

/** Whether an extra image can be built. An add-on need not have a Go module. */
export function isBuildable(name: ExtraImage): boolean {
  return extraImageRecipe(name).artifact.files.length > 0;
}

function platformRecipe(name: string, image: PinnedImage): ImageRecipe {
  const artifact = artifactOf(name, image);
  const recipe = officialRecipe(`${image.repository}:${image.tag}`, artifact);
  // Binaries from conda-forge and PyPI need the dynamic loader.
  return "wheel" in artifact || artifact.condaForge !== undefined ? { ...recipe, hasBase: true } : recipe;
}

function officialRecipe<Programs>(
  name: string,
  artifact: Programs,
  role: BundleRole = "node",
): ImageRecipe<Programs> {
  const image = officialImage(name);
  if (image === undefined)
    throw new KeelsonError(
      "KEELSON_INTERNAL",
      `Cannot build image "${name}" from source: keelson's built-in list of official images has no entry for it`,
    );
  const hasBase = image.tools !== undefined;
  return { name, role, artifact, programs: image.binaries, hasBase, config: configOf(image), isPublic: true };
}

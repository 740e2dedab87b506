import { supportedMinors } from "../../clusters/kubernetes-versions.ts";
import type { ImageConfig } from "./oci.ts";
import { type OfficialImage, startsAt } from "./pinned-image.ts";
import { platformImages } from "./platform-images.ts";

/** A built image has no /etc/passwd, so it names its user by ID. */
const userIds = { "nonroot:nonroot": "65532:65532", nobody: "65534", app: "100" } as const;

/** The official images by repository. */
export const officialImages: Readonly<Record<string, OfficialImage>> = {
  "registry.k8s.io/pause": {
    releases: ["3.10.1", "3.10.2"],
    source: "kubernetes/kubernetes build/pause/Dockerfile",
    ...startsAt("pause"),
    user: "65535:65535",
  },
  "registry.k8s.io/kube-apiserver": kubernetesServer("kube-apiserver"),
  "registry.k8s.io/kube-controller-manager": kubernetesServer("kube-controller-manager"),
  "registry.k8s.io/kube-scheduler": kubernetesServer("kube-scheduler"),
  // Its base is images/build/distroless-iptables of kubernetes/release.
  "registry.k8s.io/kube-proxy": { ...kubernetesServer("kube-proxy"), tools: ["nft", "iptables"] },
  "registry.k8s.io/etcd": {
    releases: ["3.6"],
    source: "etcd-io/etcd Dockerfile; kubernetes/kubernetes cluster/images/etcd",
    binaries: {
      etcd: "usr/local/bin/etcd",
      etcdctl: "usr/local/bin/etcdctl",
      etcdutl: "usr/local/bin/etcdutl",
    },
  },
  // Its binary has the file capability for port 53. A built one lacks it, and relies on containerd's unprivileged ports.
  "registry.k8s.io/coredns/coredns": {
    releases: ["1.13.2", "1.14.7"],
    source: "coredns/coredns Dockerfile",
    ...startsAt("coredns"),
    // 1.14 names the same user by its ID.
    user: "nonroot:nonroot",
  },
  "ghcr.io/flannel-io/flannel": {
    releases: ["0.28.11"],
    source: "flannel-io/flannel images/Dockerfile",
    ...startsAt("opt/bin/flanneld"),
    tools: ["sh", "base64", "cat", "cp", "grep", "ip", "mkdir", "mv", "rm", "sleep", "tr", "iptables", "nft"],
  },
  "quay.io/calico/node": {
    releases: ["3.32.1"],
    source: "projectcalico/calico node/Dockerfile",
    binaries: { "calico-node": "usr/bin/calico-node" },
    cmd: ["start_runit"],
    hasLauncher: true,
    tools: ["iptables", "ipset", "conntrack"],
  },
  "docker.io/restic/restic": {
    releases: ["0.19.1"],
    source: "restic/restic docker/Dockerfile.release",
    binaries: { restic: "usr/bin/restic" },
    entrypoint: ["/entrypoint.sh"],
    hasLauncher: true,
    tools: ["sh", "busybox", "flock", "jq"],
  },
  ...Object.fromEntries(
    Object.values(platformImages).map(({ repository, dockerfile }) => [repository, dockerfile]),
  ),
};

/** The record of an image, by its name with a tag; undefined for an image that keelson does not pin. */
export function officialImage(name: string): OfficialImage | undefined {
  return officialImages[name.slice(0, name.lastIndexOf(":"))];
}

/** The configuration with which a built image starts as the official one does. */
export function configOf(image: Omit<OfficialImage, "releases" | "source">): ImageConfig {
  const { binaries, entrypoint, cmd, hasLauncher = false, user, workingDir = "/" } = image;
  const ids: Readonly<Record<string, string>> = userIds;
  const start = hasLauncher
    ? { Entrypoint: Object.values(binaries).map((path) => `/${path}`) }
    : { ...(entrypoint && { Entrypoint: entrypoint }), ...(cmd && { Cmd: cmd }) };
  return {
    ...start,
    ...(user !== undefined && { User: ids[user] ?? user }),
    Env: ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"],
    WorkingDir: workingDir,
  };
}

function kubernetesServer(binary: string): OfficialImage {
  return {
    releases: supportedMinors,
    source: "kubernetes/kubernetes build/server-image",
    binaries: { [binary]: `usr/local/bin/${binary}` },
    hasLauncher: true,
  };
}

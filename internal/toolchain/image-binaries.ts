import { hostTarget } from "./artifact.ts";
import type { Artifact } from "./artifact.ts";
import { versions } from "./versions.ts";

/** CoreDNS. Upstream publishes it as an image, so there is no binary download. */
export function coredns(version: string): Artifact {
  return {
    name: "coredns",
    version,
    target: hostTarget(),
    files: ["coredns"],
    build: {
      module: `coredns/${version}`,
      packages: { coredns: "." },
      tags: ["grpcnotrace"],
      values: { "github.com/coredns/coredns/coremain.GitCommit": "keelson" },
      go: "1.26.0",
      minutes: 0.2,
    },
  };
}

/** flanneld, with the vxlan, host-gw and wireguard backends. */
export function flannel(): Artifact {
  return {
    name: "flannel",
    version: versions.flannel,
    target: hostTarget(),
    files: ["flanneld"],
    build: {
      module: "flannel",
      packages: { flanneld: "." },
      values: { "github.com/flannel-io/flannel/pkg/version.Version": `v${versions.flannel}` },
      go: "1.26.8",
      minutes: 0.1,
    },
  };
}

/** calico-node, which enforces NetworkPolicies. */
export function calicoNode(): Artifact {
  const version = versions.calicoBuilt;
  const module = "github.com/projectcalico/calico/node";
  return {
    name: "calico-node",
    version,
    target: hostTarget(),
    files: ["calico-node"],
    build: {
      module: "calico",
      packages: { "calico-node": `${module}/cmd/calico-node` },
      values: {
        [`${module}/buildinfo.GitVersion`]: `v${version}`,
        [`${module}/pkg/lifecycle/startup.VERSION`]: `v${version}`,
      },
      go: "1.23.8",
      minutes: 0.7,
    },
  };
}

/** Calico's CNI plugin. The official binary is extracted from the calico/cni image. */
export function calicoCni(): Artifact {
  const version = versions.calicoBuilt;
  return {
    name: "calico-cni",
    version,
    downloadedVersion: versions.calico,
    target: hostTarget(),
    files: ["calico"],
    download: () => ({
      kind: "image",
      image: `quay.io/calico/cni:v${versions.calico}`,
      members: { calico: "opt/cni/bin/calico" },
    }),
    build: {
      module: "calico",
      packages: { calico: "github.com/projectcalico/calico/cni-plugin/cmd/calico" },
      values: { "main.VERSION": `v${version}` },
      go: "1.23.8",
      minutes: 0.8,
    },
  };
}

/** The process that holds a pod's namespaces. */
export function pause(version: string): Artifact {
  return {
    name: "pause",
    version,
    target: hostTarget(),
    files: ["pause"],
    build: { module: "pause", packages: { pause: "." }, go: "1.24.0", minutes: 0.1 },
  };
}

/** A small HTTP server that reports its cluster, node and pod. */
export function demo(): Artifact {
  return ownBinary("demo", versions.demo);
}

/** One binary that stands in for every service of the examples. */
export function example(): Artifact {
  return ownBinary("example", versions.example);
}

function ownBinary(name: string, version: string): Artifact {
  const program = `keelson-${name}`;
  return {
    name,
    version,
    target: hostTarget(),
    files: [program],
    build: {
      module: name,
      packages: { [program]: "." },
      values: { "main.version": version },
      go: "1.24.0",
      minutes: 0.1,
    },
  };
}

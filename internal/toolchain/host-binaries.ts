import { hostTarget } from "./artifact.ts";
import type { Artifact } from "./artifact.ts";
import { versions } from "./versions.ts";

/** The CNI plugins that every node gets. */
export const cniPluginNames = ["loopback", "host-local", "portmap", "bridge", "bandwidth", "tuning"] as const;

/** etcd, etcdctl and etcdutl. */
export function etcd(version: string): Artifact {
  return {
    name: "etcd",
    version,
    target: hostTarget(),
    files: ["etcd", "etcdctl", "etcdutl"],
    download: ({ github }, { arch }) => {
      const base = `${github}/etcd-io/etcd/releases/download/v${version}`;
      const folder = `etcd-v${version}-linux-${arch}`;
      const archive = { url: `${base}/${folder}.tar.gz`, checksums: `${base}/SHA256SUMS` };
      const members = { etcd: `${folder}/etcd`, etcdctl: `${folder}/etcdctl`, etcdutl: `${folder}/etcdutl` };
      return { kind: "archive", archive, members };
    },
    build: {
      module: `etcd/${version}`,
      packages: {
        etcd: "go.etcd.io/etcd/server/v3",
        etcdctl: "go.etcd.io/etcd/etcdctl/v3",
        etcdutl: "go.etcd.io/etcd/etcdutl/v3",
      },
      values: { "go.etcd.io/etcd/api/v3/version.GitSHA": "keelson" },
      go: "1.25.0",
      minutes: 0.4,
    },
  };
}

/** containerd, ctr and the runc shim. */
export function containerd(downloadedVersion: string = versions.containerd): Artifact {
  const version = versions.containerdBuilt;
  const files = ["containerd", "ctr", "containerd-shim-runc-v2"];
  const module = "github.com/containerd/containerd/v2";
  return {
    name: "containerd",
    version,
    downloadedVersion,
    target: hostTarget(),
    files,
    download: ({ github }, { arch }) => {
      // The usual archive needs glibc 2.35, which Rocky Linux 9 lacks.
      const url = `${github}/containerd/containerd/releases/download/v${downloadedVersion}/containerd-static-${downloadedVersion}-linux-${arch}.tar.gz`;
      const members = Object.fromEntries(files.map((file) => [file, `bin/${file}`]));
      return { kind: "archive", archive: { url, checksums: `${url}.sha256sum` }, members };
    },
    build: {
      module: "containerd",
      packages: Object.fromEntries(files.map((file) => [file, `${module}/cmd/${file}`])),
      tags: ["no_btrfs", "no_devmapper", "no_zfs", "urfave_cli_no_docs"],
      values: { [`${module}/version.Version`]: `v${version}`, [`${module}/version.Package`]: module },
      go: "1.26.8",
      minutes: 0.7,
    },
  };
}

/** The low-level container runtime. */
export function runc(downloadedVersion: string = versions.runc): Artifact {
  const version = versions.runc;
  return {
    name: "runc",
    version,
    downloadedVersion,
    target: hostTarget(),
    files: ["runc"],
    download: ({ github }, { arch }) => {
      const base = `${github}/opencontainers/runc/releases/download/v${downloadedVersion}`;
      const checked = { url: `${base}/runc.${arch}`, checksums: `${base}/runc.sha256sum` };
      return { kind: "files", files: { runc: checked } };
    },
    build: {
      module: "runc",
      packages: { runc: "github.com/opencontainers/runc" },
      tags: ["urfave_cli_no_docs", "seccomp", "netgo", "osusergo"],
      values: { "main.gitCommit": "keelson" },
      c: ["gcc", "libc6-dev", "libseccomp-dev", "pkg-config"],
      go: "1.24.0",
      minutes: 0.2,
    },
  };
}

/** The reference CNI plugins. */
export function cniPlugins(): Artifact {
  const version = versions.cniPlugins;
  const module = "github.com/containernetworking/plugins";
  const folders: Readonly<Record<string, string>> = {
    loopback: "main",
    bridge: "main",
    "host-local": "ipam",
    portmap: "meta",
    bandwidth: "meta",
    tuning: "meta",
  };
  return {
    name: "cni-plugins",
    version,
    target: hostTarget(),
    files: cniPluginNames,
    download: ({ github }, { arch }) => {
      const url = `${github}/containernetworking/plugins/releases/download/v${version}/cni-plugins-linux-${arch}-v${version}.tgz`;
      const members = Object.fromEntries(cniPluginNames.map((name) => [name, `./${name}`]));
      return { kind: "archive", archive: { url, checksums: `${url}.sha256` }, members };
    },
    build: {
      module: "cni-plugins",
      packages: Object.fromEntries(
        cniPluginNames.map((name) => [name, `${module}/plugins/${folders[name] ?? ""}/${name}`]),
      ),
      values: { [`${module}/pkg/utils/buildversion.BuildVersion`]: `v${version}` },
      go: "1.24.2",
      minutes: 0.1,
    },
  };
}

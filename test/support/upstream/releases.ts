// Everything here is written from upstream's release scripts. Nothing may come from keelson's `download` functions:
// the fake upstream exists to catch their mistakes.
import type { Target } from "../../../internal/toolchain/artifact.ts";
import { type Binaries, type Content, inMemory, placeholder } from "./content.ts";
import type { Packer } from "./packer.ts";

/** The files of one folder of a release, by name. */
type Assets = Record<string, () => Promise<Content>>;

interface Tools {
  readonly binaries: Binaries;
  readonly packer: Packer;
}

const architectures = ["amd64", "arm64"] as const;
const linux: readonly Target[] = architectures.map((arch) => ({ os: "linux", arch }));
const clients: readonly Target[] = [
  ...architectures.map((arch): Target => ({ os: "darwin", arch })),
  ...linux,
];
const readme = inMemory("Not a binary.\n");

/** Each folder's path, with a place for the version. */
const folders: Readonly<Record<string, (version: string, tools: Tools) => Assets>> = {
  "dl.k8s.io/release/vVERSION/bin/linux/amd64": kubernetes({ os: "linux", arch: "amd64" }),
  "dl.k8s.io/release/vVERSION/bin/linux/arm64": kubernetes({ os: "linux", arch: "arm64" }),
  "dl.k8s.io/release/vVERSION/bin/darwin/amd64": kubernetes({ os: "darwin", arch: "amd64" }),
  "dl.k8s.io/release/vVERSION/bin/darwin/arm64": kubernetes({ os: "darwin", arch: "arm64" }),
  "github.com/containerd/containerd/releases/download/vVERSION": containerd,
  "github.com/opencontainers/runc/releases/download/vVERSION": runc,
  "github.com/containernetworking/plugins/releases/download/vVERSION": cniPlugins,
  "github.com/etcd-io/etcd/releases/download/vVERSION": etcd,
  "github.com/pulumi/pulumi-kubernetes/releases/download/vVERSION": pulumiKubernetes,
  "github.com/pulumi/pulumi/releases/download/vVERSION": pulumi,
  "get.pulumi.com/releases/sdk": pulumi,
  "get.helm.sh": helm,
  "github.com/getsops/sops/releases/download/vVERSION": sops,
};

/** What upstream publishes at `<host>/<path>`, to be prepared by a call; undefined if it has nothing there. */
export function releaseAsset(path: string, tools: Tools): (() => Promise<Content>) | undefined {
  const version = /\d+\.\d+\.\d+/.exec(path)?.[0];
  if (version === undefined) return undefined;
  const at = path.lastIndexOf("/");
  const folder = Object.entries(folders).find(
    ([name]) => name.replace("VERSION", version) === path.slice(0, at),
  );
  return folder?.[1](version, tools)[path.slice(at + 1)];
}

/**
 * kubernetes/kubernetes hack/lib/golang.sh names the binaries of servers and clients. `WriteChecksums` of
 * kubernetes/release writes the bare digest beside each, without a newline.
 */
function kubernetes(target: Target): (version: string, tools: Tools) => Assets {
  const servers = ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy"];
  const names = target.os === "linux" ? ["kubectl", "kubeadm", "kubelet", ...servers] : ["kubectl"];
  return (version, { binaries }) => {
    const assets: Assets = {};
    for (const name of binaries.hasKubernetes(version) ? names : []) {
      const binary = (): Promise<Content> => binaries.find({ name, target, kubernetes: version });
      assets[name] = binary;
      assets[`${name}.sha256`] = async () => inMemory((await binary()).sha256);
    }
    return assets;
  };
}

/** containerd/containerd Makefile: RELEASE, STATICRELEASE, `pack_release`, and the targets `release` and `static-release`. */
function containerd(version: string, tools: Tools): Assets {
  const assets: Assets = {};
  for (const target of linux) {
    for (const release of ["containerd", "containerd-static"]) {
      const name = `${release}-${version}-linux-${target.arch}.tar.gz`;
      const binaries = ["containerd", "containerd-shim-runc-v2", "ctr"];
      assets[name] = archive(tools, target, {
        folder: "bin/",
        binaries,
        others: ["containerd-stress"],
        version,
      });
      assets[`${name}.sha256sum`] = sha256sum(assets, [name]);
    }
  }
  return assets;
}

/** opencontainers/runc script/release_build.sh writes one list for all files, and script/release_sign.sh clear-signs it. */
function runc(_version: string, { binaries }: Tools): Assets {
  const assets: Assets = {};
  for (const target of linux) assets[`runc.${target.arch}`] = () => binaries.find({ name: "runc", target });
  assets["runc.tar.xz"] = () => Promise.resolve(readme);
  const names = Object.keys(assets);
  assets["runc.sha256sum"] = async () =>
    inMemory(
      `-----BEGIN PGP SIGNED MESSAGE-----\nHash: SHA512\n\n${await checksumLines(assets, names)}` +
        `-----BEGIN PGP SIGNATURE-----\n\n${"A".repeat(64)}\n=AAAA\n-----END PGP SIGNATURE-----\n`,
    );
  return assets;
}

/** containernetworking/plugins .github/workflows/release.yaml packs `.`, so every member starts with `./`. */
function cniPlugins(version: string, tools: Tools): Assets {
  const assets: Assets = {};
  for (const target of linux) {
    const name = `cni-plugins-linux-${target.arch}-v${version}.tgz`;
    const binaries = ["bandwidth", "bridge", "host-local", "loopback", "portmap", "tuning"];
    const others = ["LICENSE", "README.md", "dhcp", "firewall", "macvlan", "ptp", "static"];
    assets[name] = archive(tools, target, { folder: "./", binaries, others });
    assets[`${name}.sha256`] = sha256sum(assets, [name]);
  }
  return assets;
}

/** etcd-io/etcd scripts/build-binary.sh packs a folder of the archive's name; scripts/release.sh writes SHA256SUMS. */
function etcd(version: string, tools: Tools): Assets {
  const assets: Assets = {};
  for (const target of linux) {
    const name = `etcd-v${version}-linux-${target.arch}`;
    assets[`${name}.tar.gz`] = archive(tools, target, {
      folder: `${name}/`,
      binaries: ["etcd", "etcdctl", "etcdutl"],
      others: ["README.md", "README-etcdctl.md", "README-etcdutl.md"],
    });
  }
  assets["SHA256SUMS"] = sha256sum(assets, Object.keys(assets));
  return assets;
}

/** pulumi/pulumi .goreleaser.yml: `archives` calls amd64 "x64" and wraps the files in `pulumi/`; `checksum` names the list. */
function pulumi(version: string, tools: Tools): Assets {
  const assets: Assets = {};
  for (const target of clients) {
    const arch = { amd64: "x64", arm64: "arm64" }[target.arch];
    assets[`pulumi-v${version}-${target.os}-${arch}.tar.gz`] = archive(tools, target, {
      folder: "pulumi/",
      binaries: ["pulumi", "pulumi-language-nodejs"],
      others: ["pulumi-language-go", "pulumi-language-python"],
    });
  }
  assets[`pulumi-${version}-checksums.txt`] = sha256sum(assets, Object.keys(assets));
  return assets;
}

/** pulumi/pulumi-kubernetes .goreleaser.yml names the archives, and leaves the list's name to GoReleaser's default. */
function pulumiKubernetes(version: string, tools: Tools): Assets {
  const assets: Assets = {};
  for (const target of clients) {
    const name = `pulumi-resource-kubernetes-v${version}-${target.os}-${target.arch}.tar.gz`;
    const binaries = ["pulumi-resource-kubernetes"];
    assets[name] = archive(tools, target, { folder: "", binaries, others: ["LICENSE", "README.md"] });
  }
  assets[`pulumi-kubernetes_${version}_checksums.txt`] = sha256sum(assets, Object.keys(assets));
  return assets;
}

/** helm/helm Makefile: `dist` packs a folder named after the system, and `checksum` writes one file for each archive. */
function helm(version: string, tools: Tools): Assets {
  const assets: Assets = {};
  for (const target of clients) {
    const system = `${target.os}-${target.arch}`;
    const name = `helm-v${version}-${system}.tar.gz`;
    assets[name] = archive(tools, target, { folder: `${system}/`, binaries: ["helm"], others: ["LICENSE"] });
    assets[`${name}.sha256sum`] = sha256sum(assets, [name]);
  }
  return assets;
}

/** getsops/sops .goreleaser.yaml publishes bare binaries, and one list of their checksums. */
function sops(version: string, { binaries }: Tools): Assets {
  const assets: Assets = {};
  for (const target of clients)
    assets[`sops-v${version}.${target.os}.${target.arch}`] = () => binaries.find({ name: "sops", target });
  assets[`sops-v${version}.checksums.txt`] = sha256sum(assets, Object.keys(assets));
  return assets;
}

interface Layout {
  /** Gives each release an archive with another checksum, although they share one build. */
  readonly version?: string;
  readonly folder: string;
  readonly binaries: readonly string[];
  /** Members that keelson does not build, so that an archive holds more than what is wanted of it. */
  readonly others: readonly string[];
}

function archive(
  tools: Tools,
  target: Target,
  { folder, binaries, others, version }: Layout,
): Assets[string] {
  return async () => {
    const members: [string, Content?][] = folder === "" ? [] : [[folder]];
    for (const name of others)
      members.push([folder + name, placeholder({ name: name + (version ?? ""), target })]);
    for (const name of binaries) members.push([folder + name, await tools.binaries.find({ name, target })]);
    return await tools.packer.pack(members);
  };
}

function sha256sum(assets: Assets, names: readonly string[]): Assets[string] {
  return async () => inMemory(await checksumLines(assets, names));
}

async function checksumLines(assets: Assets, names: readonly string[]): Promise<string> {
  const lines = names.map(async (name) => `${(await assets[name]!()).sha256}  ${name}\n`);
  return (await Promise.all(lines)).join("");
}

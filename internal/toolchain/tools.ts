import { KeelsonError } from "../errors.ts";
import { localTarget } from "./artifact.ts";
import type { Artifact, Download, InstalledCheck, Target } from "./artifact.ts";
import { kubernetesBuild } from "./kubernetes.ts";
import { defaultKubernetes, versions } from "./versions.ts";

const sdkVersion = "github.com/pulumi/pulumi/sdk/v3/go/common/version.Version";

/** The oldest supported Pulumi CLI. It matches the peer dependency on the Pulumi SDK. */
export const supportedPulumi: InstalledCheck = { program: "pulumi", args: ["version"], atLeast: "3.249.0" };

/** The binaries that run on the machine that runs keelson. */
export const tools = [
  "pulumi",
  "pulumi-language-nodejs",
  "pulumi-resource-kubernetes",
  "kubectl",
  "helm",
] as const;

/** The artifact of a tool. Throws KEELSON_ARTIFACT_UNAVAILABLE if the name is neither in `tools` nor "sops". */
export function toolArtifact(name: string): Artifact {
  switch (name) {
    case "pulumi":
      return pulumi();
    case "pulumi-language-nodejs":
      return pulumiLanguage();
    case "pulumi-resource-kubernetes":
      return pulumiKubernetes();
    case "kubectl":
      return kubectl(defaultKubernetes);
    case "helm":
      return helm();
    case "sops":
      return sopsArtifact();
  }
  throw new KeelsonError(
    "KEELSON_ARTIFACT_UNAVAILABLE",
    `Cannot prepare the unknown tool "${name}": the available tools are "${tools.join('", "')}"`,
    { fix: "Use one of the available tools" },
  );
}

/** kubectl of one Kubernetes version, by default for this machine. */
export function kubectl(version: string, target = localTarget()): Artifact {
  return {
    name: "kubectl",
    version,
    target,
    files: ["kubectl"],
    download: ({ kubernetes }, { os, arch }) => {
      const url = `${kubernetes}/release/v${version}/bin/${os}/${arch}/kubectl`;
      return { kind: "files", files: { kubectl: { url, checksums: `${url}.sha256` } } };
    },
    build: kubernetesBuild(version, ["kubectl"], 0.3),
  };
}

/** sops, which only encrypted files and `keelson export` need. It is not one of `tools`, so it is neither prepared in advance nor bundled. */
export function sopsArtifact(): Artifact {
  const version = versions.sops;
  return {
    name: "sops",
    version: versions.sopsPackaged,
    downloadedVersion: version,
    target: localTarget(),
    files: ["sops"],
    // Earlier versions cannot read from stdin.
    installed: { program: "sops", args: ["--disable-version-check", "--version"], atLeast: "3.10.0" },
    download: ({ github }, { os, arch }) => {
      const base = `${github}/getsops/sops/releases/download/v${version}/sops-v${version}`;
      return {
        kind: "files",
        files: { sops: { url: `${base}.${os}.${arch}`, checksums: `${base}.checksums.txt` } },
      };
    },
    condaForge: {
      name: "go-sops",
      build: "hfc2019e_1",
      sha256: { sops: "c56a45521050e264c5dba4c17279a60615ac4c493f8b670dea36ad5f8ef7b922" },
    },
    // keelson has no Go module for sops, so conda-forge's package is the only fallback.
    build: {
      module: "sops",
      packages: { sops: "github.com/getsops/sops/v3/cmd/sops" },
      go: "1.25.0",
      minutes: 0,
    },
  };
}

function helm(): Artifact {
  const version = versions.helm;
  return {
    name: "helm",
    version: versions.helmPackaged,
    downloadedVersion: version,
    target: localTarget(),
    files: ["helm"],
    download: (places, { os, arch }) => {
      const url = `${places.helm}/helm-v${version}-${os}-${arch}.tar.gz`;
      const archive = { url, checksums: `${url}.sha256sum` };
      return { kind: "archive", archive, members: { helm: `${os}-${arch}/helm` } };
    },
    condaForge: {
      name: "kubernetes-helm",
      build: "h519d9b9_0",
      sha256: { helm: "8101057a541c4e16ef20c83f0f4422ee36b4675219a3284125c28af66bec03ba" },
    },
    // keelson has no Go module for helm, so conda-forge's package is the only fallback.
    build: { module: "helm", packages: { helm: "helm.sh/helm/v4/cmd/helm" }, go: "1.26.0", minutes: 0 },
  };
}

function pulumi(): Artifact {
  const version = versions.pulumi;
  return {
    name: "pulumi",
    version,
    target: localTarget(),
    files: ["pulumi"],
    installed: supportedPulumi,
    download: (places, system) => pulumiArchive(places.pulumi, system, "pulumi"),
    build: {
      module: "pulumi",
      packages: { pulumi: "github.com/pulumi/pulumi/pkg/v3/cmd/pulumi" },
      // Use HTTP for Google Cloud Storage. Its gRPC transport would pull in Envoy's whole API.
      tags: ["osusergo", "grpcnotrace", "disable_grpc_modules"],
      values: { [sdkVersion]: `v${version}` },
      go: "1.25.11",
      minutes: 1.6,
    },
  };
}

function pulumiLanguage(): Artifact {
  const version = versions.pulumiLanguageNodejs;
  return {
    name: "pulumi-language-nodejs",
    version,
    downloadedVersion: versions.pulumi,
    target: localTarget(),
    files: ["pulumi-language-nodejs"],
    installed: supportedPulumi,
    download: (places, system) => pulumiArchive(places.pulumi, system, "pulumi-language-nodejs"),
    build: {
      module: "pulumi-language-nodejs",
      packages: {
        "pulumi-language-nodejs": "github.com/pulumi/pulumi/sdk/v3/nodejs/cmd/pulumi-language-nodejs",
      },
      tags: ["osusergo"],
      values: { [sdkVersion]: `v${version}` },
      go: "1.18",
      minutes: 0.3,
    },
  };
}

function pulumiKubernetes(): Artifact {
  const name = "pulumi-resource-kubernetes";
  const version = versions.pulumiKubernetes;
  return {
    name,
    version,
    target: localTarget(),
    files: [name],
    download: ({ github }, { os, arch }) => {
      const base = `${github}/pulumi/pulumi-kubernetes/releases/download/v${version}`;
      const url = `${base}/${name}-v${version}-${os}-${arch}.tar.gz`;
      const checksums = `${base}/pulumi-kubernetes_${version}_checksums.txt`;
      return { kind: "archive", archive: { url, checksums }, members: { [name]: name } };
    },
    build: {
      module: name,
      packages: { [name]: "." },
      values: {
        "main.version": version,
        "github.com/pulumi/pulumi-kubernetes/provider/v4/pkg/version.Version": version,
      },
      go: "1.24.7",
      minutes: 5.5,
    },
  };
}

function pulumiArchive(base: string, { os, arch }: Target, file: string): Download {
  const folder = `${base}/releases/sdk`;
  const url = `${folder}/pulumi-v${versions.pulumi}-${os}-${arch === "amd64" ? "x64" : arch}.tar.gz`;
  const checksums = `${folder}/pulumi-${versions.pulumi}-checksums.txt`;
  return {
    kind: "archive",
    archive: { url, checksums },
    members: { [file]: `pulumi/${file}` },
  };
}

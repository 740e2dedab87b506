import {
  buildableKubernetes,
  compareVersions,
  findRelease,
  type KubernetesRelease,
  newestKubernetes,
  supportedMinors,
} from "../../clusters/kubernetes-versions.ts";
import { type RuntimeVersions, shippedRuntime } from "../../clusters/runtime-versions.ts";
import { KeelsonError } from "../errors.ts";

export { defaultKubernetes, type KubernetesRelease } from "../../clusters/kubernetes-versions.ts";

/** Versions of everything that does not follow Kubernetes' version, without leading `v`. */
export const versions = {
  pulumi: "3.259.0",
  /** The last language host that is a Go module; newer ones come with the official download of Pulumi. */
  pulumiLanguageNodejs: "3.60.0",
  pulumiKubernetes: "4.25.0",
  helm: "4.2.4",
  /** The last Helm that conda-forge has. */
  helmPackaged: "4.2.0",
  sops: "3.13.3",
  /** The last sops that conda-forge has. */
  sopsPackaged: "3.13.1",
  ...shippedRuntime,
  /** A dependency of the later patches cannot be downloaded as a Go module. */
  containerdBuilt: "2.3.8",
  cniPlugins: "1.9.1",
  flannel: "0.28.11",
  calico: "3.32.1",
  /** The last Calico that the Go module proxy serves. Its build carries the image name of `calico`. */
  calicoBuilt: "3.29.5",
  demo: "1",
  example: "1",
} as const;

/** What a cluster's hosts run. */
export interface HostRelease extends KubernetesRelease {
  /** The cluster's `artifacts.minVersions`. @default - the hosts get the shipped versions */
  readonly minVersions?: RuntimeVersions | undefined;
}

/** The Kubernetes versions that this release lists, oldest first. Other patches of their minors work too. */
export const kubernetesVersions: readonly string[] = [
  ...new Set([...buildableKubernetes, ...newestKubernetes]),
].sort(compareVersions);

/** The components of a Kubernetes version, written with or without a leading `v`. Throws KEELSON_ARTIFACT_UNAVAILABLE. */
export function releaseOf(version: string): KubernetesRelease {
  const release = findRelease(version.replace(/^v/, ""));
  if (release) return release;
  throw new KeelsonError(
    "KEELSON_ARTIFACT_UNAVAILABLE",
    `Cannot prepare Kubernetes "${version}": it is not a patch release of ${supportedMinors.join(", ")}`,
    { fix: `Use a published patch of a supported minor, such as ${newestKubernetes.join(", ")}` },
  );
}

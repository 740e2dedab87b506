import { etcdRelease, type KubernetesMinor, kubernetesMinors } from "./kubernetes-minors.ts";

/** A Kubernetes version and the components that keelson runs with it, without leading `v`. */
export interface KubernetesRelease {
  readonly kubernetes: string;
  readonly etcd: string;
  /** What etcd's image tag has after the version, `-0` for example. */
  readonly etcdSuffix: string;
  readonly coredns: string;
  readonly pause: string;
}

/** Kubernetes minors that this release supports. A cluster can have any published patch of them. */
export const supportedMinors = kubernetesMinors.map(({ minor }) => minor) as [oldest: string, ...string[]];

/** The tag of etcd's image. kubeadm is always told it, because its own default differs by minor and by patch. */
export const etcdImageTag: string = `${etcdRelease.etcd}${etcdRelease.etcdSuffix}`;

/** The newest known patch of each minor, oldest minor first. */
export const newestKubernetes: readonly string[] = kubernetesMinors.map(
  ({ minor, newestPatch }) => `${minor}.${String(newestPatch)}`,
);

/** The versions that can be built from source, oldest first. Any other can only be downloaded. */
export const buildableKubernetes: readonly string[] = kubernetesMinors.flatMap(
  ({ minor, buildablePatches }) => buildablePatches.map((patch) => `${minor}.${String(patch)}`),
);

/** The Kubernetes version of a new cluster that does not name one. */
export const defaultKubernetes: string = "1.36.8";

/** The version assumed for a cluster whose state records none: the default of the keelson releases that did not record it. */
export const unrecordedKubernetes = "1.35.4";

/**
 * The minor that apps are rendered for if their program names none. It does not follow `defaultKubernetes`: a running
 * cluster keeps its version, and Helm charts and cloud add-ons render differently for another minor.
 */
export const assumedMinor = "1.35";

/** The versions that the schemas of the constructs are generated from, one per minor, oldest first. */
export const schemaVersions: readonly string[] = kubernetesMinors.map(
  ({ minor, schemaPatch }) => `${minor}.${String(schemaPatch)}`,
);

/** Whether a version can be built from source. */
export function isBuildable(version: string): boolean {
  return buildableKubernetes.includes(version);
}

/** The record of a version's minor, or undefined if that minor is not supported. */
export function findMinor(version: string): KubernetesMinor | undefined {
  return kubernetesMinors.find(({ minor }) => minor === minorOf(version));
}

/** The records of a version's minor and of all earlier ones, oldest first. */
export function minorsUpTo(version: string): readonly KubernetesMinor[] {
  return kubernetesMinors.filter(({ minor }) => compareVersions(minor, minorOf(version)) <= 0);
}

/** The components of any patch of a supported minor; undefined for any other text. */
export function findRelease(kubernetes: string): KubernetesRelease | undefined {
  const minor = findMinor(kubernetes);
  if (minor === undefined || !/^\d+\.\d+\.(0|[1-9]\d*)$/.test(kubernetes)) return undefined;
  return { kubernetes, ...etcdRelease, coredns: minor.coredns, pause: minor.pause };
}

/** How many minors a kubelet may be older than its API server. */
const kubeletSkew = 3;

/**
 * Why a cluster cannot be upgraded to a version, and what to do first. `why` continues "Cannot upgrade … to <version>
 * ".
 */
export interface NoUpgradePath {
  readonly why: string;
  readonly fix: string;
}

/**
 * The versions that an upgrade passes through, ending with the wanted one. API servers are upgraded one minor at a
 * time, each to its newest known patch. Pure.
 */
export function upgradePath(
  running: string,
  wanted: string,
  steps: readonly string[] = newestKubernetes,
): readonly string[] | NoUpgradePath {
  const [major, from] = partsOf(running);
  const [, to] = partsOf(wanted);
  const nameOf = (minor: number): string => `${String(major)}.${String(minor)}`;
  if (to - from > kubeletSkew) {
    const why = `in one run: its kubelets would be more than ${String(kubeletSkew)} minor versions older than its API servers`;
    return { why, fix: `Upgrade to ${nameOf(from + kubeletSkew)} first` };
  }
  const between = Array.from({ length: Math.max(0, to - from - 1) }, (_, index) => nameOf(from + 1 + index));
  const path = between.map((minor) => steps.find((step) => minorOf(step) === minor));
  const missing = between[path.indexOf(undefined)];
  if (missing !== undefined) {
    const why = `with this release of keelson, which does not support the intermediate version ${missing}`;
    return { why, fix: `Upgrade to ${missing} with an earlier release of keelson first` };
  }
  return [...path.flatMap((step) => step ?? []), wanted];
}

function partsOf(version: string): readonly [major: number, minor: number] {
  const [major = 0, minor = 0] = version.split(".").map(Number);
  return [major, minor];
}

/** The minor of a version: `1.35` of `1.35.4`. */
export function minorOf(version: string): string {
  return version.split(".").slice(0, 2).join(".");
}

/** Orders versions from the oldest to the newest. It ignores the suffix of a build, as in `3.6.14-0` or `1.35.4+fips.1`. */
export function compareVersions(left: string, right: string): number {
  const [one, other] = [left, right].map((version) =>
    version
      .replace(/[-+].*/, "")
      .split(".")
      .map(Number),
  );
  const at = [0, 1, 2].find((index) => one?.[index] !== other?.[index]) ?? 0;
  return (one?.[at] ?? 0) - (other?.[at] ?? 0);
}

import type { HostedRequest } from "../../bootstrap/control-plane/hosted/context.ts";
import type { ReachableHost } from "../../bootstrap/index.ts";
import { compareStrings } from "../../internal/validation/stable-json.ts";
import type { Cluster } from "../../clusters/cluster.ts";
import type { Identity } from "../../clusters/identity.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { hostClusterOf } from "../../stacks/provider/cluster-rules/host-cluster.ts";
import {
  clusterOrPlaceholder,
  toReachableHosts,
  toReachableHost,
} from "../../stacks/provider/hosts/hosts.ts";
import type { CertificateExpiry } from "../../stacks/provider/cluster-rules/certificate-expiry.ts";
import type {
  ControlPlaneInputs,
  ControlPlaneOutputs,
} from "../../stacks/provider/cluster-rules/control-plane-properties.ts";
import type { WorkerNodeInputs, WorkerNodeOutputs } from "../../stacks/provider/resources/worker-node.ts";
import type { ArtifactRecord } from "../../internal/toolchain/bundle/bundle.ts";
import type { ExtraImage } from "../../internal/toolchain/image-recipes.ts";
import { type ExportedResource, parseExport } from "../../stacks/pulumi-internals/stack-export.ts";
import { parseUrn } from "../../stacks/pulumi-internals/urn.ts";

/** A cluster as recorded in the stack state. Contains its private keys. */
export interface StackCluster {
  readonly cluster: Cluster;
  readonly identity: Identity;
  /** The admin kubeconfig. Undefined if the cluster's creation was interrupted. */
  readonly kubeconfig: string | undefined;
  /** Undefined if the cluster's creation was interrupted. */
  readonly certificates: CertificateExpiry | undefined;
  /** Where its binaries and images come from; undefined in the state of an earlier version. */
  readonly artifacts?: ArtifactRecord | undefined;
  /** The digests that only its workers record, such as those of another architecture. @default {} */
  readonly workerDigests?: ArtifactRecord["digests"];
  /** The images that its nodes hold besides Kubernetes' own. @default [] */
  readonly extraImages?: readonly ExtraImage[];
  /** The control-plane hosts. */
  readonly hosts: readonly ReachableHost[];
  readonly workers: readonly ReachableHost[];
  /** Whether its hosts are the machines of a `LocalCluster`. @default false */
  readonly isLocal?: boolean;
  /** For a hosted cluster, which has no control-plane hosts: its host cluster and its pods. */
  readonly hosting?: Pick<HostedRequest, "on" | "pods">;
}

/** The hosts that take and keep a cluster's snapshots: its own control-plane hosts, or those of its host cluster. */
export function snapshotHosts({
  hosts,
  hosting,
}: Pick<StackCluster, "hosts" | "hosting">): readonly ReachableHost[] {
  return hosting?.on.access.controlPlane ?? hosts;
}

/** The clusters that keelson manages in the output of `pulumi stack export --show-secrets`. */
export function clustersIn(exported: string): readonly StackCluster[] {
  const resources = resourcesIn(exported);
  const workers = resources.flatMap(({ type, inputs, outputs }) =>
    type === "keelson:index:WorkerNode"
      ? [
          {
            ...(inputs as WorkerNodeInputs),
            own: (outputs as Partial<WorkerNodeOutputs> | undefined)?.artifacts,
          },
        ]
      : [],
  );
  const found = resources.flatMap(({ type, inputs, outputs }): readonly StackCluster[] => {
    if (type !== "keelson:index:ControlPlane") return [];
    const { cluster, identity, hosts, on, pods } = inputs as ControlPlaneInputs;
    if (!identity) return [];
    const own = workers.filter((worker) => worker.cluster.name === cluster.name);
    const { kubeconfig, certificates, artifacts } = (outputs ?? {}) as Partial<ControlPlaneOutputs>;
    const { extraImages } = cluster as Pick<StackCluster, "extraImages">;
    const digests = own.flatMap((worker) => Object.entries(worker.own?.digests ?? {}));
    return [
      {
        cluster: clusterOrPlaceholder(cluster),
        identity,
        kubeconfig,
        certificates,
        hosts: toReachableHosts(hosts),
        ...(Object.values(hosts).some(({ starts }) => starts !== undefined) && { isLocal: true }),
        ...(on && pods && { hosting: { on: hostClusterOf(on), pods } }),
        ...(artifacts && { artifacts }),
        ...(digests.length > 0 && { workerDigests: Object.fromEntries(digests) }),
        ...(extraImages && { extraImages }),
        workers: own.map(({ name, host }) => toReachableHost(name, host)),
      },
    ];
  });
  // The state lists resources in the order in which they finished.
  return found.toSorted((left, right) => compareStrings(left.cluster.name, right.cluster.name));
}

/** The resources of a stack export, with their secrets unwrapped. */
export function resourcesIn(exported: string): readonly ExportedResource<unknown>[] {
  return parseExport(exported, "reveal").resources;
}

/** The project and stack name of a stack export, such as `shop/prod`. */
export function stackIn(exported: string): string | undefined {
  const [first] = parseExport(exported, "omit").resources;
  // A stack that was never deployed has no URN.
  if (first === undefined) return undefined;
  const { stack, project } = parseUrn(first.urn);
  return `${project}/${stack}`;
}

/**
 * Finds a cluster by name. Without a name, the stack must have exactly one.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT that lists the stack's clusters
 */
export function chooseCluster(clusters: readonly StackCluster[], name: string | undefined): StackCluster {
  const [found, ...more] = clusters.filter(({ cluster }) => name === undefined || cluster.name === name);
  if (found && more.length === 0) return found;
  throw clusterChoiceError(
    clusters.map(({ cluster }) => cluster.name),
    name,
  );
}

/** The error for a name that selects none of these clusters, or for a missing name. */
export function clusterChoiceError(clusters: readonly string[], name: string | undefined): KeelsonError {
  const names = clusters.map((cluster) => `"${cluster}"`).join(", ");
  const state =
    clusters.length === 0
      ? "the stack has no clusters whose hosts keelson manages"
      : `the stack's clusters are ${names}`;
  const what = name === undefined ? "choose a default cluster" : `find cluster "${name}"`;
  const fix =
    clusters.length === 0
      ? "Select another stack with --stack, or run `pulumi up` first"
      : "Pass one of these cluster names";
  return new KeelsonError("KEELSON_INVALID_INPUT", `Cannot ${what}: ${state}`, { fix });
}

/**
 * Guards an adoption: with a different cluster ID, the update would reset the hosts of the stack's current cluster.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if the stack has another cluster of that name
 */
export function refuseOtherCluster(clusters: readonly StackCluster[], name: string, clusterId: string): void {
  const own = clusters.find(({ cluster }) => cluster.name === name)?.identity.clusterId ?? clusterId;
  if (own === clusterId) return;
  const message = `Cannot adopt cluster "${name}" (ID ${clusterId}): the stack already has a different cluster with that name (ID ${own})`;
  throw new KeelsonError("KEELSON_INVALID_INPUT", message, {
    fix: "Create an empty stack with `pulumi stack init` and adopt into that",
  });
}

/** The hosts that a name means, or all of them. The path is `cluster/host`. */
export function findHosts(
  clusters: readonly StackCluster[],
  wanted?: string,
): readonly { readonly path: string; readonly host: ReachableHost }[] {
  return clusters
    .flatMap(({ cluster, hosts, workers }) =>
      [...hosts, ...workers].map((host) => ({ path: `${cluster.name}/${host.name}`, host })),
    )
    .filter(({ path, host }) => wanted === undefined || [path, host.name, host.nodeName].includes(wanted));
}

/**
 * Finds a host by its name in the program, its node name, or `cluster/host`.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT that lists the candidates
 */
export function chooseHost(clusters: readonly StackCluster[], wanted: string): ReachableHost {
  const [all, found] = [findHosts(clusters), findHosts(clusters, wanted)];
  const [only, ...more] = found;
  if (only !== undefined && more.length === 0) return only.host;
  const names = (only === undefined ? all : found).map(({ path }) => `"${path}"`).join(", ");
  const known =
    all.length === 0 ? "the stack has no hosts that keelson manages" : `the stack's hosts are ${names}`;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    only === undefined
      ? `Cannot find host "${wanted}": ${known}`
      : `Cannot choose a host: "${wanted}" matches ${names}`,
    {
      fix:
        all.length === 0
          ? "Select another stack with --stack, or run `pulumi up` first"
          : "Pass one of these host names",
    },
  );
}

import type { Cluster } from "../../../clusters/cluster.ts";
import { ProblemsError } from "../../../internal/errors.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { Node } from "../../../internal/kube/model/kinds.ts";
import { isLost } from "../../../internal/kube/model/readiness-nodes.ts";
import { openClient, updateRetries } from "../../core/api/cluster-api.ts";
import type { ClusterAccess, Operation, ReachableHost } from "../../core/host/operation.ts";
import type { NetworkProblem } from "./explain.ts";
import { describeHosts, type ProbeHost } from "./packets.ts";
import { linksIn, nextIn, withPeers } from "./peers.ts";
import { findPodProblems, notProbed, type PodCheck } from "./pod-traffic.ts";
import { findBlockedPorts } from "./ports.ts";
import { nodeObstacle, unlessObstructed } from "./unknown.ts";

export interface NetworkCheckRequest {
  readonly cluster: Cluster;
  readonly access: ClusterAccess;
  /** The cluster's hosts. */
  readonly hosts: readonly ReachableHost[];
  /** The names of the hosts to check. A few others serve as their peers. @default - all hosts */
  readonly only?: readonly string[];
  /** Whether nodes have just been changed, so that the check waits for those that are still starting. @default true */
  readonly waits?: boolean;
  /**
   * Makes the check a diagnosis that is needed at this value of `performance.now()`. It then also sends packets of full
   * size, and reports each node on which no pod starts. @default - it is the check of an update
   */
  readonly endsAt?: number;
}

/** What a check has found. The network is known to work only if both lists are empty. */
export interface NetworkReport {
  readonly problems: readonly NetworkProblem[];
  /** What could not be probed. `where` is the name of a host or of the cluster. */
  readonly unknown: readonly {
    readonly where: string;
    readonly reason: string;
    /** Whether an admission policy, a webhook, a quota or a NetworkPolicy is the cause. @default false */
    readonly isRefused?: true;
  }[];
}

/**
 * Checks that the required ports are open between the hosts, and that a new pod on each node starts, reaches a pod on
 * another node, resolves a name and is reachable through a Service. One warning names all probes that cannot run. It
 * does nothing with `network.check: false`, and a preview only lists it.
 *
 * @throws ProblemsError with KEELSON_NETWORK_BLOCKED for each pair of hosts and port
 * @throws KeelsonError KEELSON_TIMEOUT or KEELSON_NODE_NOT_READY if a node accepts a pod and fails to start it
 */
export async function checkNetwork(operation: Operation, request: NetworkCheckRequest): Promise<void> {
  const { cluster, only } = request;
  if (cluster.network.check === false || only?.length === 0) return;
  operation.onIntent({
    host: cluster.name,
    what: `check the network${only ? ` of ${only.join(", ")}` : ""}`,
  });
  if (operation.preview) return;
  const { problems, unknown } = await inspectNetwork(operation, request);
  if (unknown.length > 0) {
    const reasons = unknown.map(({ where, reason }) =>
      where === cluster.name ? reason : `${where}: ${reason}`,
    );
    const message = `the state of the network is partly unknown: ${reasons.join("; ")}. Run \`keelson doctor\` to check it again`;
    operation.onWarning?.({ host: cluster.name, message });
  }
  if (problems.length > 0) throw new ProblemsError(`use the network of cluster "${cluster.name}"`, problems);
}

/** Runs the probes of `checkNetwork`, even in a preview, and returns their result. */
export async function inspectNetwork(
  operation: Operation,
  request: NetworkCheckRequest,
): Promise<NetworkReport> {
  const { cluster, access, waits = true } = request;
  if (cluster.network.check === false) return { problems: [], unknown: [] };
  const policy = waits ? updateRetries(operation, cluster.name) : undefined;
  // A webhook that is down fails each write with a server error, which a probe does not wait out.
  const retries = policy && { ...policy, writes: policy.writes.filter((failure) => failure !== "server") };
  const client = await openClient(operation, access, { maxWaiting: 8, retries });
  // Each attempt of a probe reports the same obstacle.
  const unknown = new Map<string, NetworkReport["unknown"][number]>();
  const warn = (where: string, reason: string, isRefused = false): void =>
    void unknown.set(`${where}: ${reason}`, { where, reason, ...(isRefused && { isRefused }) });
  try {
    const problems = await findProblems(operation, client, { ...request, warn });
    return { problems, unknown: [...unknown.values()] };
  } finally {
    client.close();
  }
}

type Check = NetworkCheckRequest & Pick<PodCheck, "warn">;

/** The pods start while the ports are probed. A blocked port explains their failure, so it ends their check. */
async function findProblems(
  operation: Operation,
  client: KubeClient,
  request: Check,
): Promise<readonly NetworkProblem[]> {
  const { cluster, hosts, only, warn, endsAt, waits = true } = request;
  const { signal } = operation;
  const isChecked = ({ name }: { readonly name: string }): boolean => only?.includes(name) ?? true;
  const ring = await findRing(operation, client, request, isChecked);
  for (const { name, obstacle } of ring.filter(isChecked)) {
    // An update expects NotReady nodes if the program installs the CNI plugin.
    if (obstacle !== undefined && (cluster.network.cni === "canal" || !waits))
      warn(name, notProbed(obstacle));
  }
  const stop = new AbortController();
  const pods = Promise.allSettled([
    findPodProblems(
      { ...operation, signal: AbortSignal.any([signal, stop.signal]) },
      { cluster, client, warn, endsAt, nodes: podNodes(ring, isChecked), startMs: waits ? 180_000 : 30_000 },
    ),
  ]);
  try {
    const bundle = await operation.bundle(cluster.kubernetes, { cluster });
    // An allowlist learns the nodes from Canal, and adds the rules for one after the other.
    const allowlist = cluster.network.cni === "canal" && { allowlistMs: 25_000 + 2000 * hosts.length };
    const links = linksIn(ring, isChecked);
    const blocked = await unlessObstructed(
      findBlockedPorts({ cluster, bundle, links, signal, warn, endsAt, ...allowlist }),
      (reason) => {
        warn(cluster.name, `the ports were not probed: ${reason}`);
      },
    );
    if (blocked.length > 0) return blocked;
    const [outcome] = await pods;
    if (outcome.status === "rejected") throw outcome.reason;
    return outcome.value;
  } finally {
    stop.abort();
    await pods;
  }
}

interface Member extends ProbeHost {
  readonly nodeName: string;
  /** Why it cannot run a pod of the check. */
  readonly obstacle: string | undefined;
}

/** The reachable ones among the checked hosts and their peers, by name. */
async function findRing(
  { pool, signal }: Operation,
  client: KubeClient,
  { cluster, hosts, warn, waits = true }: Check,
  isChecked: (host: { readonly name: string }) => boolean,
): Promise<readonly Member[]> {
  const nodes = await new KubeApi(client, signal).list(Node);
  const byName = new Map(nodes.map((node) => [node.metadata.name, node]));
  // With another CNI plugin, no node is Ready until the program has installed it, which comes after this check.
  const isAwaited = waits && cluster.network.cni === "canal";
  const candidates = hosts
    .toSorted((left, right) => (left.name < right.name ? -1 : 1))
    .flatMap((host) => {
      const { name, role, nodeName, nodeAddress: address, connection } = host;
      const node = byName.get(nodeName);
      if (connection === undefined || node === undefined) return [];
      if (isLost(node) && !isChecked(host)) return [];
      const obstacle = nodeObstacle(node, isAwaited && isChecked(host));
      return [{ name, role, address, runner: pool.get(name, connection), nodeName, obstacle }];
    });
  const ring = (await describeHosts(withPeers(candidates, isChecked), signal)).filter(
    (each) => each.hasJoined,
  );
  const reached = new Set(ring.map(({ name }) => name));
  for (const { name } of hosts.filter((host) => isChecked(host) && !reached.has(host.name)))
    warn(name, "the host is unreachable or not a node");
  return ring;
}

/** The checked nodes, and the next node after each. */
function podNodes(ring: readonly Member[], isChecked: (host: Member) => boolean): PodCheck["nodes"] {
  const able = ring.filter(({ obstacle }) => obstacle === undefined);
  const chosen = able.filter((each) => isChecked(each) || isChecked(nextIn(able, each, -1)));
  return new Map(chosen.map((each) => [each.nodeName, each]));
}

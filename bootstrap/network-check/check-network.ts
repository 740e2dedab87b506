import type { Cluster } from "../../clusters/cluster.ts";
import { type Problem, ProblemsError } from "../../internal/errors.ts";
import { KubeApi } from "../../internal/kube/api.ts";
import type { KubeClient } from "../../internal/kube/client.ts";
import { Node } from "../../internal/kube/model/kinds.ts";
import { conditionOf } from "../../internal/kube/model/readiness-conditions.ts";
import { openClient, updateRetries } from "../api/cluster-api.ts";
import type { ClusterAccess, Operation, ReachableHost } from "../host/operation.ts";
import { describeHosts, type ProbeHost } from "./packets.ts";
import { linksIn, nextIn, withPeers } from "./peers.ts";
import { findPodProblems, type PodCheck } from "./pod-traffic.ts";
import { findBlockedPorts } from "./ports.ts";

export interface NetworkCheckRequest {
  readonly cluster: Cluster;
  readonly access: ClusterAccess;
  /** The cluster's hosts. */
  readonly hosts: readonly ReachableHost[];
  /** The names of the hosts to check. A few others serve as their peers. @default - all hosts */
  readonly only?: readonly string[];
  /** Whether nodes have just been changed, so that the check waits for those that are still starting. @default true */
  readonly waits?: boolean;
}

/**
 * Checks that the required ports are open between the hosts, and that a new pod on each node starts, reaches a pod on
 * another node, resolves a name and is reachable through a Service. Unreachable hosts are left out with a warning. It
 * does nothing with `network.check: false`, and a preview only lists it.
 *
 * @throws ProblemsError with KEELSON_NETWORK_BLOCKED for each pair of hosts and port
 * @throws KeelsonError KEELSON_TIMEOUT or KEELSON_NODE_NOT_READY if a pod does not start
 */
export async function checkNetwork(operation: Operation, request: NetworkCheckRequest): Promise<void> {
  const { cluster, access, only } = request;
  if (cluster.network.check === false || only?.length === 0) return;
  operation.onIntent({
    host: cluster.name,
    what: `check the network${only ? ` of ${only.join(", ")}` : ""}`,
  });
  if (operation.preview) return;
  const retries = request.waits === false ? undefined : updateRetries(operation, cluster.name);
  const client = await openClient(operation, access, { maxWaiting: 8, retries });
  try {
    const problems = await findProblems(operation, client, request);
    if (problems.length > 0)
      throw new ProblemsError(`use the network of cluster "${cluster.name}"`, problems);
  } finally {
    client.close();
  }
}

/** The pods start while the ports are probed. A blocked port explains their failure, so it ends their check. */
async function findProblems(
  operation: Operation,
  client: KubeClient,
  request: NetworkCheckRequest,
): Promise<readonly Problem[]> {
  const { cluster, hosts, only, waits = true } = request;
  const { signal } = operation;
  const isChecked = ({ name }: { readonly name: string }): boolean => only?.includes(name) ?? true;
  const [ring, bundle] = await Promise.all([
    findRing(operation, client, request, isChecked),
    operation.bundle(cluster.kubernetes, { cluster }),
  ]);
  const warn = (host: string, message: string): void => operation.onWarning?.({ host, message });
  const stop = new AbortController();
  const pods = Promise.allSettled([
    findPodProblems(
      { ...operation, signal: AbortSignal.any([signal, stop.signal]) },
      { cluster, client, warn, nodes: podNodes(ring, isChecked), startMs: waits ? 180_000 : 30_000 },
    ),
  ]);
  try {
    // An allowlist learns the nodes from Canal, and adds the rules for one after the other.
    const allowlist = cluster.network.cni === "canal" && { allowlistMs: 25_000 + 2000 * hosts.length };
    const links = linksIn(ring, isChecked);
    const blocked = await findBlockedPorts({ cluster, bundle, links, signal, warn, ...allowlist });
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
  readonly canRunPods: boolean;
}

/** The reachable ones among the checked hosts and their peers, by name. */
async function findRing(
  { pool, signal, onWarning }: Operation,
  client: KubeClient,
  { cluster, hosts, waits = true }: NetworkCheckRequest,
  isChecked: (host: { readonly name: string }) => boolean,
): Promise<readonly Member[]> {
  const nodes = await new KubeApi(client, signal).list(Node);
  const readiness = new Map(
    nodes.map((node) => [node.metadata.name, conditionOf(node, "Ready")?.["status"]]),
  );
  // With another CNI plugin, no node is Ready until the program has installed it, which comes after this check.
  const isAwaited = waits && cluster.network.cni === "canal";
  const candidates = hosts
    .toSorted((left, right) => (left.name < right.name ? -1 : 1))
    .flatMap((host) => {
      const { name, role, nodeName, nodeAddress: address, connection } = host;
      const ready = readiness.get(nodeName);
      const canRunPods = ready === "True" || (ready === "False" && isAwaited && isChecked(host));
      if (connection === undefined || !readiness.has(nodeName)) return [];
      if (ready === "Unknown" && !isChecked(host)) return [];
      return [{ name, role, address, runner: pool.get(name, connection), nodeName, canRunPods }];
    });
  const ring = (await describeHosts(withPeers(candidates, isChecked), signal)).filter(
    (each) => each.hasJoined,
  );
  const reached = new Set(ring.map(({ name }) => name));
  for (const { name } of hosts.filter((host) => isChecked(host) && !reached.has(host.name)))
    onWarning?.({
      host: name,
      message: "its network was not checked, because it is unreachable or not a node",
    });
  return ring;
}

/** The checked nodes, and the next node after each. */
function podNodes(ring: readonly Member[], isChecked: (host: Member) => boolean): PodCheck["nodes"] {
  const able = ring.filter(({ canRunPods }) => canRunPods);
  const chosen = able.filter((each) => isChecked(each) || isChecked(nextIn(able, each, -1)));
  return new Map(chosen.map((each) => [each.nodeName, each]));
}

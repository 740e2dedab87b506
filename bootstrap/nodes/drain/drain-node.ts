// The drain of one node, whether it is a worker or a control plane host.
import type { Problem } from "../../../internal/errors.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import {
  drainBlockers,
  type DrainPolicy,
  drainWarnings,
  readDrainFacts,
} from "../../../internal/kube/drain-blockers.ts";
import { cordon, drain, drainAnnotation, type DrainOptions } from "../../../internal/kube/drain.ts";
import { clusterApi } from "../../core/api/cluster-api.ts";
import type { NodeFacts } from "../../core/host/node-facts.ts";
import type { Operation, ReachableHost } from "../../core/host/operation.ts";
import { restoreAddresses, withdrawAddresses } from "./announcements.ts";
import { describeDrain } from "./describe-drain.ts";
import { stopGatewayProxy } from "./gateway-proxy.ts";
import { hasOtherHost, listNodes } from "./nodes.ts";
import { waitForWatchers } from "./watchers.ts";

/** A dead kubelet never confirms that its pods have stopped, so they are deleted with the Node. */
const withoutWaiting: DrainOptions = { bestEffort: true, timeoutSeconds: 0 };

export interface NodeDrain {
  /** @default - five minutes, and nothing is forced */
  readonly policy?: DrainPolicy | undefined;
  readonly signal: AbortSignal;
  /** Receives progress lines. */
  readonly log: (line: string) => void;
}

/** How a node that leaves the cluster is drained. */
export interface RemovalDrain extends Pick<NodeDrain, "policy">, Pick<DrainOptions, "keptVolumes"> {
  readonly hasKubelet: boolean;
  /** Whether a node of the same kind stays, or joins first, so that the drain is never skipped. @default false */
  readonly hasPeer?: boolean;
}

interface DrainCheck extends Omit<NodeDrain, "log">, Pick<DrainOptions, "defersBudgets"> {
  /** All Nodes, for a caller that checks many. @default - they are read */
  readonly nodes?: ReadonlyMap<string, NodeFacts>;
  readonly onWarning?: (message: string) => void;
}

/**
 * Drains a node that comes back, as for an upgrade or a reboot. Pods with local volumes wait for it. If no other node can
 * run its pods, they stay. Call `returnToService` afterwards.
 *
 * @returns whether the node was drained
 * @throws ProblemsError with every pod that cannot be evicted; KeelsonError KEELSON_TIMEOUT
 */
export async function drainForMaintenance(
  client: KubeClient,
  nodeName: string,
  { policy, signal, log }: NodeDrain,
): Promise<boolean> {
  if (!hasOtherHost(await listNodes(client, signal), nodeName)) {
    log("skipping the drain: no other node can run the pods, so they stay on this one");
    return false;
  }
  log("draining the node");
  await waitForWatchers(client, nodeName, { signal, log });
  await drainNode(client, nodeName, { ...policy, comesBack: true, signal, onProgress: log });
  return true;
}

/** The pods that would block `drainForMaintenance`. Changes nothing. */
export async function maintenanceBlockers(
  client: KubeClient,
  nodeName: string,
  { policy, signal, nodes, onWarning, defersBudgets = false }: DrainCheck,
): Promise<readonly Problem[]> {
  if (!hasOtherHost(nodes ?? (await listNodes(client, signal)), nodeName)) return [];
  const settings = { ...policy, comesBack: true, defersBudgets };
  const facts = await readDrainFacts(client, nodeName, settings, signal);
  for (const message of drainWarnings(facts, settings)) onWarning?.(message);
  return drainBlockers(facts, settings).map((each) => ({ ...each, where: `${each.where} on ${nodeName}` }));
}

/** Lets a drained node run pods and receive traffic again. A node that somebody cordoned by hand stays cordoned. */
export async function returnToService(
  client: KubeClient,
  nodeName: string,
  { signal }: Pick<NodeDrain, "signal">,
): Promise<void> {
  await restoreAddresses(client, nodeName, signal);
  const node = await clusterApi(client, signal).node(nodeName);
  if (node && drainAnnotation in node.annotations) await cordon(client, nodeName, false, signal);
}

/**
 * Drains a node that leaves the cluster, unless no other node can run its pods, and stops its gateway pod. A preview
 * reports the same, and changes nothing.
 *
 * @throws ProblemsError with every pod that cannot be evicted; KeelsonError KEELSON_TIMEOUT
 */
export async function drainForRemoval(
  operation: Operation,
  client: KubeClient,
  { name, nodeName, role }: Pick<ReachableHost, "name" | "nodeName"> & Partial<Pick<ReachableHost, "role">>,
  { policy: wanted, hasKubelet, hasPeer = false, keptVolumes }: RemovalDrain,
): Promise<void> {
  const { signal, preview } = operation;
  // Apps are updated after the control plane, but before a worker is removed. A failed preview would stop their update.
  const policy = hasKubelet
    ? { ...wanted, keptVolumes, defersBudgets: preview && role === "worker" }
    : withoutWaiting;
  const onProgress = (line: string): void => {
    operation.log(name, line);
  };
  const onWarning = (message: string): void => operation.onWarning?.({ host: name, message });
  if (hasPeer || hasOtherHost(await listNodes(client, signal), nodeName)) {
    operation.onIntent({
      host: name,
      what: await describeDrain(client, nodeName, { policy, signal, onWarning }),
    });
    if (!preview) {
      operation.onPhase?.(name, "drain");
      await drainNode(client, nodeName, { ...policy, signal, onProgress });
    }
  } else {
    const unless = preview ? ", unless this run adds one first" : "";
    operation.onIntent({ host: name, what: `skip the drain: no other node can run its pods${unless}` });
  }
  if (!preview && hasKubelet) await stopGatewayProxy(client, nodeName, { signal, onProgress });
}

/** Drains a node, and moves its load balancer addresses to other nodes while the evicted pods still serve. */
export async function drainNode(
  client: KubeClient,
  nodeName: string,
  options: DrainOptions & { readonly signal: AbortSignal },
): Promise<void> {
  let isWithdrawn = false;
  const beforeEvictions = async (): Promise<void> => {
    isWithdrawn ||= await withdrawAddresses(client, nodeName, options.signal);
  };
  try {
    await drain(client, nodeName, { ...options, beforeEvictions });
  } catch (error) {
    // A cancelled run must do this too. If it fails, the next run does it, and the original error matters more.
    if (options.keepCordoned !== true)
      await restoreAddresses(client, nodeName, AbortSignal.timeout(30_000)).catch(() => undefined);
    throw error;
  }
}

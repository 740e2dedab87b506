import type { KeelsonError } from "../../../internal/errors.ts";
import { isUnreachable } from "../../../internal/kube/unreachable.ts";
import { KubeError } from "../../../internal/kube/errors.ts";
import { openClient } from "../api/cluster-api.ts";
import type { ClusterAccess, Operation } from "../host/operation.ts";
import { takeLease } from "./run-lease.ts";
import type { LeaseTimes, RunLease } from "./run-lease.ts";
import { thisRun } from "./run-owner.ts";

/** The leases of a run. Each cluster is locked from its first change until the run ends. */
export interface RunLeases {
  /**
   * Locks a cluster for this run, waiting for any run that has it. Repeated calls share one lease. A cluster whose API
   * is unreachable is not locked; the host locks then keep two runs apart.
   *
   * @returns a signal that is aborted if somebody else takes the cluster over
   * @throws KeelsonError KEELSON_LOCKED with the owner and how long it has had the cluster
   */
  hold(operation: Operation, cluster: HeldCluster): Promise<AbortSignal>;
  /** Releases the lease of one cluster, or all leases. */
  release(clusterId?: string): Promise<void>;
}

export interface HeldCluster {
  readonly clusterId: string;
  /** For messages. */
  readonly name: string;
  readonly access: ClusterAccess;
}

interface Held {
  readonly lease: RunLease;
  readonly close: () => void;
}

/** Creates the leases of one run. If `starter` is given, all processes that this pid started share the run. */
export function runLeases(times: LeaseTimes = {}, starter?: number): RunLeases {
  const held = new Map<string, Promise<Held | undefined>>();
  const owner = thisRun(starter);
  return {
    hold: async (operation, cluster) => {
      const { clusterId } = cluster;
      const taking = held.get(clusterId) ?? take(operation, cluster, { times, owner });
      held.set(clusterId, taking);
      const taken = await taking.catch((error: unknown) => {
        held.delete(clusterId);
        throw error;
      });
      if (taken !== undefined) return taken.lease.lost;
      held.delete(clusterId);
      return new AbortController().signal;
    },
    release: async (clusterId) => {
      const chosen = [...held].filter(([id]) => clusterId === undefined || id === clusterId);
      const all = await Promise.allSettled(chosen.map(([, taking]) => taking));
      for (const [id] of chosen) held.delete(id);
      const given = all.map(async (outcome) => {
        if (outcome.status === "rejected" || outcome.value === undefined) return;
        // A lease that cannot be released expires by itself.
        await outcome.value.lease.release().catch(() => undefined);
        outcome.value.close();
      });
      await Promise.all(given);
    },
  };
}

async function take(
  operation: Operation,
  { access, name }: HeldCluster,
  { times, owner }: { readonly times: LeaseTimes; readonly owner: ReturnType<typeof thisRun> },
): Promise<Held | undefined> {
  const client = await openClient(operation, access);
  const close = (): void => {
    client.close();
  };
  try {
    const onWaiting = (why: string): void => {
      operation.log(name, why);
    };
    const { signal } = operation;
    const request = { client, owner: await owner, clusterName: name, signal, onWaiting, ...times };
    return { lease: await takeLease(request), close };
  } catch (error) {
    close();
    if (!isApiUnwritable(error)) throw error;
    operation.log(
      name,
      `continuing without the Lease that keeps other keelson runs from changing the cluster at the same time: ${error.message}`,
    );
    return undefined;
  }
}

/** The API is unreachable, or cannot write because etcd has no quorum or no space. */
function isApiUnwritable(error: unknown): error is KeelsonError {
  if (error instanceof KubeError) return error.status >= 500;
  return isUnreachable(error);
}

import { KeelsonError } from "../../internal/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { waitFor } from "../../internal/waiting/wait.ts";
import type { Inventory } from "../inventory/apply-set.ts";
import { readSet } from "../inventory/live-state.ts";
import type { MemberScope } from "../inventory/members.ts";
import { type DeliveryOptions, openSession, type Session, type TargetCluster } from "../api/session.ts";
import { readStatuses } from "./lost-nodes.ts";
import { evaluateSetHealth, type SetHealth } from "./set-health.ts";

export interface HealthOptions extends DeliveryOptions {
  readonly inventory: Inventory;
  /** The release digest that the set should have. @default - the last release that was fully applied */
  readonly release?: string;
  /** Whether a workload is unhealthy if it lacks only its pods on unreachable nodes. @default false */
  readonly countsLostNodes?: boolean;
}

/**
 * Reads all members of a set and reports their health. A failed list request throws instead of counting as an empty set.
 *
 * @throws KeelsonError KEELSON_API_UNAVAILABLE, KEELSON_ABORTED; KubeError
 */
export async function readHealth(cluster: TargetCluster, options: HealthOptions): Promise<SetHealth> {
  return (await readHealthIn(openSession(cluster, [], options), options)).health;
}

/** Like `readHealth`, within an operation, and with the live members. */
export async function readHealthIn(
  session: Session,
  options: HealthOptions,
  poll: Pick<MemberScope, "crds"> = {},
): Promise<{ readonly health: SetHealth; readonly live: readonly KubeObject[] }> {
  const { record, members } = await readSet(session, options.inventory, poll);
  const live = [...members.values()];
  const statusOfLive = options.countsLostNodes === true ? undefined : await readStatuses(session, live);
  return {
    health: evaluateSetHealth(live, options.release ?? record.release, statusOfLive, record.jobs),
    live,
  };
}

/**
 * Waits until a set is healthy or has failed, for at most `deadlineMs` milliseconds, and returns its health at that
 * time.
 *
 * @throws the errors of `readHealth`, except that an unreachable API server is retried until the deadline
 */
export async function waitForHealth(
  cluster: TargetCluster,
  { deadlineMs, ...options }: HealthOptions & { readonly deadlineMs: number },
): Promise<SetHealth> {
  const { inventory, onEvent, signal } = options;
  const crds = new Map<string, KubeObject>();
  let last: SetHealth | undefined;
  try {
    return await waitFor({
      what: `app "${inventory.namespace}/${inventory.name}" on cluster "${cluster.name}" to be healthy`,
      deadlineMs,
      ...(signal && { signal }),
      probe: async (probing) => {
        const session = openSession(cluster, [], { ...options, signal: probing });
        last = (await readHealthIn(session, options, { crds })).health;
        return last.state === "progressing" ? undefined : last;
      },
      diagnose: () => Promise.resolve(last?.reasons.join("; ") ?? "the API server is unreachable"),
      onWaiting: (why) => onEvent?.({ type: "waiting", why }),
    });
  } catch (error) {
    if (KeelsonError.is(error) && error.code === "KEELSON_TIMEOUT" && last !== undefined) return last;
    throw error;
  }
}

// How a program learns the last rollout of an app.
import { isUnreachable } from "../../../../internal/kube/unreachable.ts";
import type { FleetLock } from "../../../../fleet/lock/lock.ts";
import { readRolloutCopy } from "../../../../fleet/store/inventory-rollouts.ts";
import { RolloutRecords } from "../../../../fleet/store/rollout-records.ts";
import type { SavedRollout } from "../../../../fleet/store/saved-rollout.ts";
import { KeelsonError } from "../../../../internal/errors.ts";
import { inventoryOf, withClusterSession } from "../../../guard/access.ts";
import { engineLog } from "../../../pulumi-internals/engine-log.ts";
import { isMocked } from "../../../pulumi-internals/current-run.ts";
import { currentStackId } from "../../../sdk/current-stack.ts";
import { openReleases } from "../../../state/releases.ts";
import type { ObjectSources } from "./find-objects.ts";
import { fleetRequest } from "../../../state/fleet-request.ts";

/** The last rollout, as far as it concerns one cluster. */
export interface KnownRollout {
  readonly rollout?: SavedRollout | undefined;
  /** Its step, if the inventories hold it. */
  readonly step?: number | undefined;
  /** Whether the cluster that holds it could not be read. @default false */
  readonly isUnknown?: boolean;
}

/** Reads the last rollout of an app: from `keelson fleet`, from the release store, or from each cluster's own inventory. */
export function rolloutReader(
  workload: string,
  { store, lock }: { readonly store: string | undefined; readonly lock: FleetLock },
): (sources: ObjectSources) => Promise<KnownRollout> {
  const { rollouts } = fleetRequest();
  if (isMocked()) return () => Promise.resolve({});
  if (rollouts !== undefined)
    return () => Promise.resolve(new Map(Object.entries(rollouts)).get(workload) ?? {});
  const inStores = new Map<string, Promise<KnownRollout>>();
  return (sources) => {
    // An app may be moving into a store or out of one.
    const { set } = sources.stored ?? {};
    const place = set?.target === undefined ? store : set.target.store && (store ?? set.target.store);
    if (place === undefined) return fromInventory(sources);
    const read =
      inStores.get(place) ??
      openReleases(place).then(async (opened) => ({
        rollout: await new RolloutRecords(opened, currentStackId(), lock).read(workload),
      }));
    inStores.set(place, read);
    return read;
  };
}

async function fromInventory({ stored, access }: ObjectSources): Promise<KnownRollout> {
  const { historyKey, rolloutStep } = stored?.set?.history ?? {};
  if (stored === undefined || historyKey === undefined) return {};
  const found = await access();
  if (found === undefined) return { isUnknown: true };
  const place = { inventory: inventoryOf(stored), historyKey, rolloutStep };
  try {
    return (await withClusterSession(found, ({ api }) => readRolloutCopy(api, place))) ?? {};
  } catch (error) {
    if (!KeelsonError.is(error) || error.code === "KEELSON_NOT_SUPPORTED") throw error;
    const { message } = error;
    // The set reports an unreachable cluster itself.
    if (!isUnreachable(error))
      await engineLog.warn(`Cannot read the last rollout of "${stored.label}": ${message}`);
    return { isUnknown: true };
  }
}

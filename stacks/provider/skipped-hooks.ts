import type { Inventory, ReleaseStore } from "../../delivery/index.ts";
import { parseRolloutRecord } from "../../fleet/store/rollout-records.ts";
import { recordPath } from "../../fleet/store/stack-records.ts";

/** A change to an app on one cluster. */
export interface SetChange {
  readonly stack?: string | undefined;
  /** The URL of its release store. @default - it has none, and so no rollouts */
  readonly store?: string | undefined;
  readonly workload?: string;
  readonly cluster: string;
  readonly inventory: Inventory;
  /** The release that the cluster gets, or null if the app is removed from it. */
  readonly release: string | null;
}

/** The Helm releases whose delete hooks must not run: those that the user names, or all of them in a fleet's rollback. */
export async function skippedDeleteHooks(
  open: (reference: string) => Promise<Pick<ReleaseStore, "readRecord">>,
  change: SetChange,
): Promise<true | readonly string[]> {
  const names = (process.env["KEELSON_SKIP_DELETE_HOOKS"] ?? "").split(",").map((name) => name.trim());
  const isReverted = change.store !== undefined && (await isRollback(await open(change.store), change));
  return isReverted || names.filter((name) => name !== "");
}

/** The stored rollout tells, because any later run may be the one that completes a rollback. */
async function isRollback(
  store: Pick<ReleaseStore, "readRecord">,
  { stack, cluster, workload, inventory, release }: SetChange,
): Promise<boolean> {
  const record = await store.readRecord(
    recordPath(stack, "rollouts", workload ?? inventory.name.replace(/^keelson-/u, "")),
  );
  const target = record === undefined ? undefined : parseRolloutRecord(record).targets[cluster];
  return target?.from === release && ["reverting", "reverted", "stranded"].includes(target.state);
}

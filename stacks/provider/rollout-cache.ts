import { recordKind } from "../../fleet/store/stack-records.ts";
import type { Delivery } from "./backend.ts";

/**
 * Reads each rollout of a release store once. Every set consults its app's rollout, which lists all clusters.
 * `keelson fleet` changes it only between runs of Pulumi.
 */
export function cacheRollouts(open: Delivery["openStore"]): Delivery["openStore"] {
  const records = new Map<string, Promise<unknown>>();
  return async (reference, options) => {
    const store = await open(reference, options);
    return {
      get: (...args) => store.get(...args),
      listRecords: (...args) => store.listRecords(...args),
      readRecord: (name, given) => {
        if (recordKind(name) !== "rollouts") return store.readRecord(name, given);
        const key = JSON.stringify([reference, name]);
        // The read is shared, so it gets no caller's signal.
        const record = records.get(key) ?? store.readRecord(name);
        records.set(key, record);
        record.catch(() => records.delete(key));
        return record;
      },
    };
  };
}

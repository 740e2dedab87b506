import type { Drifting } from "../core/resource.ts";

/** Set to "true" for a bulk update, which saves its state only at the end. */
export const bulkVariable = "KEELSON_FLEET_BULK";

// This text is stored in the state, and `isReserved` matches on it.
const what = "apply its first release";

/**
 * The outputs of a set that is in the state but not on its cluster yet; the next update applies it. If a bulk update
 * applied it and was then killed, the state would not have it, and no rollback or destroy would remove it.
 */
export function reservedOutputs(cluster: string): Drifting {
  return { pending: [{ host: cluster, what }] };
}

/** Whether these are the outputs of a reserved set. */
export function isReserved({ pending = [] }: Partial<Drifting>): boolean {
  return pending.some((each) => each.what === what);
}

/** Holds the `BulkMode` of a bulk update, which saves its state only at the end. */
export const bulkVariable = "KEELSON_FLEET_BULK";

/** With "reserve", new sets are only added to the state, because their waves have not begun. */
export type BulkMode = "true" | "reserve";

/** Undefined unless this run is a bulk update. */
export function bulkMode(): BulkMode | undefined {
  return (process.env[bulkVariable] || undefined) as BulkMode | undefined;
}

/** What the next update has to do for a set. */
export interface PendingChange {
  readonly host: string;
  readonly what: string;
  /**
   * "reserved": a bulk update has only added the set to the state. "postponed": its cluster was unreachable. "repair":
   * a read has found that the cluster differs. "failed": see failed-release.ts.
   * Missing in the state of keelson 0.4 and earlier; use `pendingChanges`.
   */
  readonly kind?: "reserved" | "postponed" | "repair" | "failed";
  /** The release that was postponed or has failed. */
  readonly release?: string;
  /** A random ID of the failed attempt. */
  readonly attempt?: string;
}

/** The output that lists a set's pending changes. */
export interface PendingChanges {
  readonly pending: readonly PendingChange[];
}

/** The pending changes in a set's stored outputs, each with its kind. */
export function pendingChanges({ pending = [] }: Partial<PendingChanges>): readonly PendingChange[] {
  return pending.map((change) => (change.kind === undefined ? migrate(change) : change));
}

/**
 * The outputs of a set that is in the state but not on its cluster yet; the next update applies it. If a bulk update
 * applied it and was then killed, the state would not have it, and no rollback or destroy would remove it.
 */
export function reservedOutputs(cluster: string): PendingChanges {
  return { pending: [{ host: cluster, what: "apply its first release", kind: "reserved" }] };
}

/** Whether these are the outputs of a reserved set. */
export function isReserved(outputs: Partial<PendingChanges>): boolean {
  return pendingChanges(outputs).some(({ kind }) => kind === "reserved");
}

/** This is not one of the resource's `migrations`, because `keelson fleet` reads the state without the provider. */
function migrate(change: PendingChange): PendingChange {
  if (change.what === "apply its first release") return { ...change, kind: "reserved" };
  const release = /^apply release (.*)$/u.exec(change.what)?.[1];
  return release === undefined ? { ...change, kind: "repair" } : { ...change, kind: "postponed", release };
}

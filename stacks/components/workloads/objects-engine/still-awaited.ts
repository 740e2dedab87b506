import type { RunRecord } from "./interrupted-run.ts";

/** What the last run recorded. Older releases wrote the last two properties instead of `awaited`, or none. */
export interface AwaitRecord extends Partial<RunRecord> {
  readonly awaited?: readonly string[];
  readonly awaitedClaims?: readonly string[];
  readonly skipsWaits?: boolean;
}

/**
 * The Services and PersistentVolumeClaims that an earlier release applied without the skipAwait annotation, and that
 * have not changed since. They get the annotation with their next change, so that updating keelson does not update them.
 */
export function stillAwaited(
  objects: RunRecord["objects"],
  last: AwaitRecord,
  isDeployed: boolean,
): readonly string[] {
  const ofKind = (kind: string, all: object = {}): readonly string[] =>
    Object.keys(all).filter((name) => name.includes(`/${kind}/`));
  // The first release recorded no objects.
  const before = last.objects ?? objects;
  const awaited = last.awaited ?? [
    ...(isDeployed && last.skipsWaits !== true ? ofKind("Service", before) : []),
    ...(last.awaitedClaims ?? ofKind("PersistentVolumeClaim", last.objects)),
  ];
  return awaited.filter((name) => before[name] === objects[name]);
}

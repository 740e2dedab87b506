/** A machine of a pool, by the logical name of its resources. */
export interface PoolMachine {
  readonly name: string;
  /** Its position in the pool, from 1. */
  readonly number: number;
  /** False if its boot or its join has failed. */
  readonly hasJoined: boolean;
}

/** A new machine that is created only after an old one is deleted. */
export interface Succession {
  readonly name: string;
  /** The old machine. */
  readonly replaces: string;
  /** The new or unchanged machines that must serve traffic before the old one leaves. */
  readonly after: readonly string[];
}

/**
 * Plans a run in which a pool has at most `maxSurge` machines more than it wants. The first missing machines are simply
 * created. Each further one takes the place of an old machine, and the remaining old ones are deleted when the run ends.
 * The plan depends only on which machines exist, so an interrupted run resumes. Pure.
 */
export function planSuccessions(
  wanted: readonly string[],
  existing: readonly PoolMachine[],
  maxSurge: number,
): readonly Succession[] {
  const missing = wanted.filter((name) => !existing.some((machine) => machine.name === name));
  const old = inLeavingOrder(existing.filter(({ name }) => !wanted.includes(name)));
  const spare = Math.max(0, wanted.length + maxSurge - existing.length);
  const late = missing.slice(spare);
  const first = wanted.filter((name) => !late.includes(name));
  return late.map((name, index) => ({
    name,
    replaces: old[index]?.name ?? "",
    after: [...first, ...late.slice(0, Math.max(0, index + 1 - maxSurge))],
  }));
}

/**
 * Machines that never joined come first, so that a series of bad images costs no working node. Apart from that, a failed
 * creation leaves its deleted predecessor in the state, and that one must be first again, even for a third size. It is the
 * lowest number of the generation that has the highest number.
 */
function inLeavingOrder(machines: readonly PoolMachine[]): readonly PoolMachine[] {
  const generationOf = ({ name }: PoolMachine): string => /-\d+-([\da-f]{5})$/.exec(name)?.[1] ?? "";
  const highest = (machine: PoolMachine): number =>
    Math.max(
      ...machines.flatMap((each) => (generationOf(each) === generationOf(machine) ? each.number : [])),
    );
  return machines.toSorted(
    (a, b) =>
      Number(a.hasJoined) - Number(b.hasJoined) ||
      highest(b) - highest(a) ||
      a.number - b.number ||
      a.name.localeCompare(b.name),
  );
}

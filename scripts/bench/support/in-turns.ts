/** Seconds by what was measured. */
export type Samples = Readonly<Record<string, readonly number[]>>;

/**
 * Measures two contestants, each going first in every other round: a computer's speed drifts from minute to minute.
 *
 * @returns a row for all that the peer measures: its median and range, ours, and the ratio of the medians
 */
export async function inTurns(
  rounds: number,
  peer: () => Promise<Samples>,
  own: () => Promise<Samples>,
): Promise<string[][]> {
  const [ofPeer, ofOwn]: [Samples[], Samples[]] = [[], []];
  const turns = [async () => ofPeer.push(await peer()), async () => ofOwn.push(await own())];
  for (let round = 0; round < rounds; round++) {
    for (const turn of turns) await turn();
    turns.reverse();
  }
  return Object.keys(ofPeer[0] ?? {}).map((what) => {
    const [theirs = [], ours = []] = [ofPeer, ofOwn].map((all) => all.flatMap((each) => each[what] ?? []));
    return [what, describe(theirs), describe(ours), (median(ours) / median(theirs)).toFixed(2)];
  });
}

/** The median, and the range. */
export function describe(seconds: readonly number[]): string {
  return `${median(seconds).toFixed(1)} (${Math.min(...seconds).toFixed(1)} to ${Math.max(...seconds).toFixed(1)})`;
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? NaN) + (sorted[Math.ceil(middle)] ?? NaN)) / 2;
}

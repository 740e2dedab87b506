/** A chart with delete hooks in one app. `id` is the release's `<namespace>/<name>`. */
export interface ChartRelease {
  readonly id: string;
  readonly chart: string;
}

/**
 * The lost releases that continue as one of the gained ones. A gained release continues the lost one of its chart that
 * has the same namespace and name, or else the same name. Without either, it may be any of them.
 */
export function matchMoves<Lost extends ChartRelease>(
  lost: readonly Lost[],
  gained: readonly ChartRelease[],
): ReadonlySet<Lost> {
  return new Set(
    gained.flatMap((successor) => {
      const alike = lost.filter(({ chart }) => chart === successor.chart);
      const same = alike.filter(({ id }) => id === successor.id);
      const named = alike.filter((each) => releaseNameOf(each) === releaseNameOf(successor));
      return [same, named].find((some) => some.length > 0) ?? alike;
    }),
  );
}

export function releaseNameOf({ id }: ChartRelease): string {
  return id.slice(id.indexOf("/") + 1);
}

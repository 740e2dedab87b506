// What a program and `keelson autoscale` share about pools with `count: { min, max }`. The CLI imports this file, so it
// must not import Pulumi's SDK.
import type { Taint } from "../../clusters/cluster.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import { tryParseJson } from "../../internal/validation/try-parse-json.ts";

/** The type of the component whose outputs are a `PoolRecord`. */
export const poolCountType = "keelson:index:PoolCount";

/** The environment variable with the counts for one update, such as `{"edge/general":3}`. */
export const poolCountsVariable = "KEELSON_POOL_COUNTS";

/** An autoscaled pool as the stack's state records it. */
export interface PoolRecord {
  readonly cluster: string;
  readonly pool: string;
  readonly min: number;
  readonly max: number;
  /** The count of the last update. If that update failed, the pool may have another number of machines. */
  readonly count: number;
  /** The machine type. */
  readonly size: string;
  /** The labels of a new node. */
  readonly labels: Readonly<Record<string, string>>;
  readonly taints: readonly Taint[];
  /** Machines are assigned to these zones round-robin. */
  readonly zones: readonly string[];
}

/** A pool's key in `KEELSON_POOL_COUNTS`. */
export function poolKey({ cluster, pool }: Pick<PoolRecord, "cluster" | "pool">): string {
  return `${cluster}/${pool}`;
}

/** The number of a pool's machine, such as 2 for `general-2` or `general-2-1a2b3`. Undefined for any other host. */
export function machineNumber(pool: string, host: string): number | undefined {
  if (!host.startsWith(`${pool}-`)) return undefined;
  const [, number] = /^(\d+)(?:-[\da-f]{5})?$/.exec(host.slice(pool.length + 1)) ?? [];
  return number === undefined ? undefined : Number(number);
}

/**
 * Parses the value of `KEELSON_POOL_COUNTS`.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT
 */
export function parsePoolCounts(text: string | undefined): Readonly<Record<string, number>> {
  const counts = text === undefined || text === "" ? {} : tryParseJson(text);
  if (isRecord(counts) && Object.values(counts).every((count) => Number.isInteger(count)))
    return counts as Record<string, number>;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot read ${poolCountsVariable}: it is not a JSON object of whole numbers`,
    { fix: `Unset it, or set it to a value such as {"edge/general":3}` },
  );
}

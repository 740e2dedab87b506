import { pMapSettled } from "p-map";
import { KeelsonError, ProblemsError, throwIfAborted } from "../errors.ts";
import { problemsIn } from "../validation/problems-in.ts";

export interface ParallelOptions<Item> {
  /** The overall action, for the error message: `join the workers`. */
  readonly what: string;
  /** Names an item in the error message. */
  readonly where: (item: Item) => string;
  /** The maximum number of items in progress. @default 8 */
  readonly limit?: number;
  readonly signal?: AbortSignal;
}

/**
 * Maps items with bounded concurrency and returns the results in input order. A failure does not stop the other items,
 * so one run reports every problem. After an abort no further item starts, and those in progress are awaited.
 *
 * @throws the error itself if one item failed, ProblemsError (its `cause` holds all errors) if several did,
 * KeelsonError KEELSON_ABORTED if the signal was aborted
 */
export async function parallel<Item, Result>(
  items: readonly Item[],
  options: ParallelOptions<Item>,
  work: (item: Item, index: number) => Promise<Result>,
): Promise<Result[]> {
  const { what, where, limit = 8, signal } = options;
  // p-map's own `signal` would reject while items are still changing hosts.
  const start = (item: Item, index: number): Promise<Result> => {
    throwIfAborted(signal, what);
    return work(item, index);
  };
  const outcomes = await pMapSettled(items, start, { concurrency: Math.max(1, limit) });
  const failures = items.flatMap((item, index) => {
    const outcome = outcomes[index];
    return outcome?.status === "rejected" ? [{ where: where(item), error: outcome.reason as unknown }] : [];
  });
  const real = failures.filter(({ error }) => !(KeelsonError.is(error) && error.code === "KEELSON_ABORTED"));
  if (real.length > 0) throw combined(what, real);
  if (failures[0] !== undefined) throw failures[0].error;
  throwIfAborted(signal, what);
  return outcomes.flatMap((outcome) => (outcome.status === "fulfilled" ? [outcome.value] : []));
}

function combined(what: string, failures: readonly { where: string; error: unknown }[]): unknown {
  const [first] = failures;
  if (failures.length === 1) return first?.error;
  const all = new ProblemsError(
    what,
    failures.flatMap(({ where, error }) => problemsIn(error, where)),
  );
  const errors = failures.map(({ error }) => error);
  all.cause = new AggregateError(errors, `${String(errors.length)} errors`);
  return all;
}

import type { RunnerPool } from "../../../internal/ssh/runner.ts";
import { scaled } from "../../../internal/waiting/timeout-scale.ts";

/** Pulumi creates a replacement right after it has deleted the old resource, unless another step has failed meanwhile. */
const successorMs = 60_000;

interface Join {
  readonly pool: string | undefined;
  /** When it starts to count as failed, on the clock of `performance.now()`. */
  readonly failsAt: number;
}

/** The workers that one run is bringing to Ready. They count against `maxUnavailable` even while they have no Node. */
export class Joins {
  readonly #joins = new Map<string, Join>();
  readonly #deferred = new Set<string>();

  /** Records that a worker was removed, and that its replacement will join under the same name. */
  expect(nodeName: string, pool: string | undefined, withinMs = scaled(successorMs)): void {
    this.#joins.set(nodeName, { pool, failsAt: performance.now() + withinMs });
  }

  /** Runs the work that ends with the worker Ready. */
  async track(nodeName: string, pool: string | undefined, work: () => Promise<void>): Promise<void> {
    this.#deferred.delete(nodeName);
    this.expect(nodeName, pool, Infinity);
    try {
      await work();
      this.forget(nodeName);
    } catch (error) {
      this.expect(nodeName, pool, 0);
      throw error;
    }
  }

  forget(nodeName: string): void {
    this.#joins.delete(nodeName);
  }

  /** Records that a node was unhealthy before the run, which goes on without it. */
  defer(nodeName: string): void {
    this.forget(nodeName);
    this.#deferred.add(nodeName);
  }

  isDeferred(nodeName: string): boolean {
    return this.#deferred.has(nodeName);
  }

  /** The node names of a pool's joins. */
  of(pool: string | undefined): Record<"running" | "failed", readonly string[]> {
    const now = performance.now();
    const own = [...this.#joins].filter(([, join]) => join.pool === pool);
    return {
      running: own.flatMap(([name, { failsAt }]) => (failsAt > now ? name : [])),
      failed: own.flatMap(([name, { failsAt }]) => (failsAt > now ? [] : name)),
    };
  }
}

/** A run is identified by its connection pool, which all of its operations share. */
const byRun = new WeakMap<RunnerPool, Map<string, Joins>>();

/** The joins of a cluster in the run that an operation belongs to. */
export function joinsOf({ pool }: { readonly pool: RunnerPool }, clusterId: string): Joins {
  const clusters = byRun.get(pool) ?? new Map<string, Joins>();
  const joins = clusters.get(clusterId) ?? new Joins();
  byRun.set(pool, clusters.set(clusterId, joins));
  return joins;
}

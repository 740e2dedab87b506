import pLimit from "p-limit";
import type { LimitFunction } from "p-limit";

/**
 * A semaphore on top of p-limit. It adds what p-limit lacks: a slot can outlive the function that took it, as an SSH
 * channel does, and a single waiter can be cancelled.
 */
export class Limiter {
  readonly #limit: LimitFunction;
  readonly #fullLimit: number;
  // p-limit's `activeCount` drops only some microtasks after a release.
  #held = 0;
  #lowered: NodeJS.Timeout | undefined;

  constructor(limit: number) {
    this.#limit = pLimit(limit);
    this.#fullLimit = limit;
  }

  /** The number of slots in use. */
  get held(): number {
    return this.#held;
  }

  /** Lowers the limit for later callers. The first limit returns `ms` milliseconds after the last call. */
  lowerFor(limit: number, ms: number): void {
    this.#limit.concurrency = Math.max(1, Math.min(this.#limit.concurrency, limit));
    clearTimeout(this.#lowered);
    this.#lowered = setTimeout(() => {
      this.#limit.concurrency = this.#fullLimit;
    }, ms).unref();
  }

  /**
   * Waits for a slot, in arrival order, and resolves with an idempotent function that releases it. An aborted wait
   * rejects at once with the signal's reason.
   */
  enter(signal?: AbortSignal): Promise<() => void> {
    return new Promise((resolve, reject) => {
      signal?.throwIfAborted();
      const cancel = (): void => {
        reject(signal?.reason instanceof Error ? signal.reason : new Error("aborted"));
      };
      signal?.addEventListener("abort", cancel, { once: true });
      void this.#limit(async () => {
        if (signal?.aborted === true) return;
        signal?.removeEventListener("abort", cancel);
        await this.#hold(resolve);
      });
    });
  }

  #hold(grant: (release: () => void) => void): Promise<void> {
    return new Promise((released) => {
      let isHeld = true;
      this.#held += 1;
      grant(() => {
        if (isHeld) this.#held -= 1;
        isHeld = false;
        released();
      });
    });
  }
}

import { setTimeout as pause } from "node:timers/promises";

/** Counts the calls that are in progress. */
export class InFlight {
  readonly #waiting: (() => void)[] = [];
  #calls = 0;

  begin(): void {
    this.#calls += 1;
  }

  end(): void {
    this.#calls -= 1;
    if (this.#calls === 0) for (const resume of this.#waiting.splice(0)) resume();
  }

  /** Resolves when no call is in progress. */
  idle(): Promise<void> {
    return this.#calls === 0
      ? Promise.resolve()
      : new Promise((resolve) => {
          this.#waiting.push(resolve);
        });
  }
}

/** Waits for a promise for at most `ms` milliseconds. The timer does not keep the process alive. */
export async function waitAtMost(ms: number, work: Promise<unknown>): Promise<void> {
  await Promise.race([work, pause(ms, undefined, { ref: false })]);
}

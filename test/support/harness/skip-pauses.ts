import { syncBuiltinESMExports } from "node:module";
import { mock } from "node:test";
import timers from "node:timers/promises";

/** In the tests of this suite, `pause()` returns at once and advances `performance.now()` instead. */
export function skipPauses(): void {
  const now = performance.now.bind(performance);
  let skippedMs = 0;

  beforeEach(() => {
    performance.now = () => now() + skippedMs;
    mock.method(timers, "setTimeout", (ms: number) => {
      skippedMs += ms;
      return timers.setImmediate();
    });
    syncBuiltinESMExports();
  });

  afterEach(() => {
    Reflect.deleteProperty(performance, "now");
    mock.reset();
    syncBuiltinESMExports();
  });
}

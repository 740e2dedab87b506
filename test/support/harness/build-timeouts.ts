import { buildLock, liveOwner } from "../../../internal/toolchain/lock.ts";
import { cacheDirectory } from "../../../internal/toolchain/settings.ts";

/**
 * Adds the time in which the toolchain builds to the timeout of the current test or hook. A test builds what it needs on first use,
 * and one version of Kubernetes can take longer than the test itself may.
 */
export function extendTimeoutsDuringBuilds(
  runner: Mocha.Runner,
  isBuilding = hasLiveBuild,
  everyMs = 10_000,
): void {
  // Mocha keeps a runnable as the current one after it has ended, and a new timeout would start its timer again.
  let ended: Mocha.Runnable | undefined;
  for (const event of ["hook", "test"]) runner.on(event, () => (ended = undefined));
  for (const event of ["hook end", "test end", "fail"])
    runner.on(event, () => (ended = runner.currentRunnable));
  const check = async (): Promise<void> => {
    const current = (await isBuilding()) ? runner.currentRunnable : undefined;
    if (current !== undefined && current !== ended && current.timeout() > 0)
      current.timeout(current.timeout() + everyMs);
  };
  const timer = setInterval(() => void check(), everyMs).unref();
  runner.once("end", () => {
    clearInterval(timer);
  });
}

async function hasLiveBuild(): Promise<boolean> {
  return (await liveOwner(buildLock(cacheDirectory()))) !== undefined;
}

import { globSync } from "node:fs";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { liveOwner } from "../../internal/toolchain/lock.ts";
import { cacheDirectory } from "../../internal/toolchain/settings.ts";
import { processTree } from "../../test/support/harness/process-tree.ts";

/** How long it takes until `work` has ended, in seconds, apart from the time in which it builds binaries or images. */
export async function secondsWithoutBuilds(work: Promise<void>, isBuilding = fillsCache): Promise<number> {
  const ended = work.then(() => true);
  let [milliseconds, hasEnded] = [0, false];
  while (!hasEnded) {
    const start = performance.now();
    const counts = !(await isBuilding());
    hasEnded = await Promise.race([ended, setTimeout(1000, false)]);
    if (counts) milliseconds += performance.now() - start;
  }
  return milliseconds / 1000;
}

/** Whether this process or one below it holds a lock of the cache. Another checkout's build does not stop a test. */
export async function fillsCache(cache = cacheDirectory()): Promise<boolean> {
  // The excluded locks are also held with a warm cache.
  const exclude = ["locks/containers.lock", "locks/air-gap-verify.lock"];
  for (const lock of globSync("{locks,roots,vms,test-images}/*.lock", { cwd: cache, exclude })) {
    const owner = await liveOwner(join(cache, lock));
    if (owner === undefined) continue;
    if (process.platform !== "linux" || processTree(process.pid).includes(owner.pid)) return true;
  }
  return false;
}

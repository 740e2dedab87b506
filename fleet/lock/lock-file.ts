import { readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { withTemporaryFolder } from "../../internal/toolchain/with-temporary-folder.ts";
import { sizeLimits } from "../../internal/validation/input-limits.ts";
import { emptyLock, type FleetLock, parseLock, serializeLock } from "./lock.ts";
import { readInputIfPresent } from "../../internal/toolchain/read-input.ts";

/**
 * Reads a lock file. A missing file is an empty lock.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT or a ProblemsError if the file is invalid
 */
export function readLockFile(path: string): FleetLock {
  const content = readInputIfPresent(path, sizeLimits.fleet, `the fleet's lock file "${path}"`);
  return content === undefined ? emptyLock : parseLock(content);
}

/** Runs `work` with the path of a temporary lock file. */
export function withLockFile<Result>(
  lock: FleetLock,
  work: (path: string) => Promise<Result>,
): Promise<Result> {
  return withTemporaryFolder("lock", async (folder) => {
    const path = join(folder, "fleet.lock.json");
    await writeFile(path, serializeLock(lock));
    return work(path);
  });
}

/** Writes a lock file atomically. An unchanged file is not rewritten. */
export async function writeLockFile(path: string, lock: FleetLock): Promise<void> {
  const text = serializeLock(lock);
  if ((await readFile(path, "utf8").catch(() => "")) === text) return;
  await writeFile(`${path}.tmp`, text);
  await rename(`${path}.tmp`, path);
}

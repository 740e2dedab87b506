import { mkdir, rm, writeFile, readFile } from "node:fs/promises";
import { join } from "node:path";
import { withLock } from "../../toolchain/lock.ts";
import { namesIn, readOptional, writeAtomically } from "../records.ts";

/** System-wide state, shared by all state folders. It disappears at reboot, like the settings that it describes. */
export const systemFolder = "/run/keelson";

const limitFile = "/proc/sys/fs/inotify/max_user_instances";
const wanted = 1024;
const before = join(systemFolder, "inotify-before");
const users = join(systemFolder, "inotify-users");

/**
 * Raises the inotify limit that all machines share, for as long as any fleet exists. `id` identifies the fleet, and
 * `folder` shows whether it still exists.
 */
export async function raiseInotifyLimit(id: string, folder: string): Promise<void> {
  await withSystemLock("raise the inotify limit", async () => {
    await writeAtomically(join(users, id), folder);
    const current = (await readFile(limitFile, "utf8")).trim();
    if (Number(current) >= wanted) return;
    if ((await readOptional(before)) === undefined) await writeAtomically(before, current);
    await writeFile(limitFile, String(wanted));
  });
}

/** Restores the limit when the last fleet is removed, unless someone else has changed it since. */
export async function releaseInotifyLimit(id: string): Promise<void> {
  await withSystemLock("restore the inotify limit", async () => {
    await rm(join(users, id), { force: true });
    for (const user of await namesIn(users)) {
      const folder = await readOptional(join(users, user));
      if (folder !== undefined && (await namesIn(folder)).length > 0) return;
    }
    const value = await readOptional(before);
    if (value !== undefined && Number(await readFile(limitFile, "utf8")) === wanted)
      await writeFile(limitFile, value);
    await rm(users, { recursive: true, force: true });
    await rm(before, { force: true });
  });
}

/** Runs work under a system-wide lock, because subnets and kernel settings are shared by all state folders. */
export async function withSystemLock<T>(what: string, work: () => Promise<T>): Promise<T> {
  await mkdir(systemFolder, { recursive: true, mode: 0o755 });
  return await withLock(join(systemFolder, "computer.lock"), what, work);
}

import { randomUUID } from "node:crypto";
import { link, mkdir, readdir, readFile, rm, unlink, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { KeelsonError, throwIfAborted } from "../errors.ts";
import { pause } from "../waiting/pause.ts";
import { bootId, startTime } from "./processes.ts";

/** Who holds a lock. */
export interface LockOwner {
  readonly id: string;
  readonly pid: number;
  /**
   * The process's start time in the operating system's format. It distinguishes the process from a later one with the
   * same pid.
   */
  readonly started: string;
  readonly boot: string;
  readonly host: string;
  /** What the owner does, `build etcd` for example. */
  readonly what: string;
  /** ISO 8601. */
  readonly since: string;
}

export interface LockOptions {
  readonly signal?: AbortSignal;
  /** Called with a sentence about the owner, once for each owner that is waited for. */
  readonly onWait?: (message: string) => void;
}

/** A long wait is reported again at this interval, because callers treat a lack of progress as a stall. */
const reminderMilliseconds = 60_000;

const pollMilliseconds = 150;

/**
 * Runs work while holding an exclusive lock file. Waits for a running owner, and takes the lock over from one that has
 * exited. The file identifies its owner and has no heartbeat, so `kill -9` frees it at once and a busy event loop
 * never loses it. Throws KEELSON_ABORTED if the signal is aborted during the wait.
 */
export async function withLock<T>(
  path: string,
  what: string,
  work: () => Promise<T>,
  options: LockOptions = {},
): Promise<T> {
  const mine = await newOwner(what);
  await mkdir(dirname(path), { recursive: true });
  await acquire(path, mine, options);
  try {
    await removeDeadDrafts(path);
    return await work();
  } finally {
    const owner = await readOwner(path);
    if (owner?.id === mine.id) await unlink(path);
  }
}

/** Reads the owner from a lock file. Returns undefined if the lock is free. */
export async function readOwner(path: string): Promise<LockOwner | undefined> {
  try {
    return JSON.parse(await readFile(path, "utf8")) as LockOwner;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return undefined;
    throw new KeelsonError(
      "KEELSON_LOCKED",
      `Cannot read lock "${path}": the file is unreadable or corrupt`,
      {
        fix: `Remove "${path}" if no keelson or pulumi command is running`,
        cause: error,
      },
    );
  }
}

/** The owner of a lock, unless it is free or its owner has exited. */
export async function liveOwner(path: string): Promise<LockOwner | undefined> {
  const owner = await readOwner(path);
  return owner !== undefined && (await isAlive(owner)) ? owner : undefined;
}

/** The lock that is held while anything is built from source. */
export function buildLock(cache: string): string {
  return join(cache, "locks", "build.lock");
}

/** False only when the owner is certainly gone; an owner on another host counts as alive. */
export async function isAlive(owner: LockOwner): Promise<boolean> {
  if (owner.host !== hostname()) return true;
  if (owner.boot !== (await bootId())) return false;
  return (await startTime(owner.pid)) === owner.started;
}

async function newOwner(what: string): Promise<LockOwner> {
  return {
    id: randomUUID(),
    pid: process.pid,
    started: (await startTime(process.pid)) ?? "",
    boot: await bootId(),
    host: hostname(),
    what,
    since: new Date().toISOString(),
  };
}

async function acquire(path: string, mine: LockOwner, { signal, onWait }: LockOptions): Promise<void> {
  let reportedOwner = "";
  let reportedAt = 0;
  while (!(await create(path, mine))) {
    throwIfAborted(signal, `lock "${path}"`);
    const owner = await readOwner(path);
    if (owner === undefined) continue;
    if (!(await isAlive(owner))) {
      await breakLock(path, owner, mine);
      continue;
    }
    // Waiting for another task of this same process is not worth reporting.
    if (
      (owner.id !== reportedOwner || Date.now() - reportedAt > reminderMilliseconds) &&
      owner.pid !== process.pid
    ) {
      reportedOwner = owner.id;
      reportedAt = Date.now();
      onWait?.(`Waiting for process ${owner.pid} on ${owner.host}: ${owner.what}, since ${owner.since}`);
    }
    await pause(pollMilliseconds, signal);
  }
}

/** Creating a hard link is atomic, so no reader sees a partly written lock file. */
async function create(path: string, owner: LockOwner): Promise<boolean> {
  const draft = `${path}.${owner.id}`;
  await writeFile(draft, JSON.stringify(owner), { mode: 0o644 });
  try {
    await link(draft, path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  } finally {
    await rm(draft, { force: true });
  }
}

/** Removes the temporary files of processes that were killed between writing and linking them. */
async function removeDeadDrafts(path: string): Promise<void> {
  const names = await readdir(dirname(path));
  for (const name of names.filter((each) => each.startsWith(`${basename(path)}.`))) {
    const draft = join(dirname(path), name);
    // A file that cannot be parsed is still being written.
    const owner = await readOwner(draft).catch(() => undefined);
    if (owner !== undefined && name.endsWith(owner.id) && !(await isAlive(owner)))
      await rm(draft, { force: true });
  }
}

/**
 * Removes the lock of an owner that has exited. Two waiters that both saw that owner must not remove each other's new
 * lock, so only the one that creates a marker named after the owner may remove the file. If that waiter exits too, the
 * next marker number is used.
 */
async function breakLock(path: string, dead: LockOwner, mine: LockOwner): Promise<void> {
  for (let attempt = 0; ; attempt += 1) {
    const marker = `${path}.break.${dead.id}.${attempt}`;
    if (await create(marker, mine)) break;
    const breaker = await readOwner(marker);
    if (breaker === undefined || (await isAlive(breaker))) return;
  }
  if ((await readOwner(path))?.id === dead.id) await unlink(path);
  const prefix = `${basename(path)}.break.${dead.id}.`;
  const markers = (await readdir(dirname(path))).filter((name) => name.startsWith(prefix));
  for (const name of markers) await rm(join(dirname(path), name), { force: true });
}

import { randomUUID } from "node:crypto";
import { link, mkdir, readdir, readFile, rm, stat, unlink, utimes, writeFile } from "node:fs/promises";
import { hostname } from "node:os";
import { basename, dirname, join } from "node:path";
import { KeelsonError, throwIfAborted } from "../errors.ts";
import { pause } from "../waiting/pause.ts";
import { bootId, processTable, startTime } from "./processes.ts";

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
  /** Missing up to keelson 0.4, which does not renew its locks. */
  readonly processTable?: string;
  /** What the owner does, `build etcd` for example. */
  readonly what: string;
  /** ISO 8601. */
  readonly since: string;
}

export interface LockOptions {
  readonly signal?: AbortSignal;
  /** Called with a sentence about the owner, once for each owner that is waited for. */
  readonly onWait?: (message: string) => void;
  /** How long to wait for an owner that does not renew the lock, in milliseconds. @default - 5 minutes */
  readonly silenceMs?: number;
  /** How long to wait for any one owner, in milliseconds. @default - 6 hours, which no build takes */
  readonly deadlineMs?: number;
}

type WaitOptions = LockOptions & Required<Pick<LockOptions, "silenceMs" | "deadlineMs">>;

const renewalsPerSilence = 30;

/** A long wait is reported again at this interval, because callers treat a lack of progress as a stall. */
const reminderMilliseconds = 60_000;

const pollMilliseconds = 150;

/**
 * Runs work while holding an exclusive lock file. Waits for a running owner, and takes the lock over from one that has
 * exited. The file identifies its owner, so `kill -9` frees it at once. The owner renews the file's time so that others go
 * on waiting. If it stops doing so, they fail, but it never loses the lock.
 *
 * @throws KeelsonError KEELSON_LOCKED at a deadline of the wait; KEELSON_ABORTED if the signal is aborted during it
 */
export async function withLock<T>(
  path: string,
  what: string,
  work: () => Promise<T>,
  options: LockOptions = {},
): Promise<T> {
  const mine = await newOwner(what);
  await mkdir(dirname(path), { recursive: true });
  const waitOptions = { silenceMs: 5 * 60_000, deadlineMs: 6 * 3_600_000, ...options };
  await acquire(path, mine, waitOptions);
  // A failed renewal must not fail the work. Those who wait report it.
  const renew = (): void => void utimes(path, new Date(), new Date()).catch(() => undefined);
  const renewal = setInterval(renew, waitOptions.silenceMs / renewalsPerSilence).unref();
  try {
    await removeDeadDrafts(path);
    return await work();
  } finally {
    clearInterval(renewal);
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
  if (!(await isLocal(owner))) return true;
  if (owner.boot !== (await bootId())) return false;
  return (await startTime(owner.pid)) === owner.started;
}

/** A laptop's host name can change with its network. */
async function isLocal({ host, processTable: table = "" }: LockOwner): Promise<boolean> {
  return host === hostname() || (table !== "" && table === (await processTable()));
}

async function newOwner(what: string): Promise<LockOwner> {
  return {
    id: randomUUID(),
    pid: process.pid,
    started: (await startTime(process.pid)) ?? "",
    boot: await bootId(),
    host: hostname(),
    processTable: await processTable(),
    what,
    since: new Date().toISOString(),
  };
}

async function acquire(path: string, mine: LockOwner, options: WaitOptions): Promise<void> {
  while (!(await create(path, mine))) {
    throwIfAborted(options.signal, `lock "${path}"`);
    const owner = await readOwner(path);
    if (owner !== undefined) await waitForOwner(path, owner, mine, options);
  }
}

/** It adds up its pauses instead of reading a clock, so the time in which the computer sleeps does not count. */
async function waitForOwner(
  path: string,
  owner: LockOwner,
  mine: LockOwner,
  { signal, onWait, silenceMs, deadlineMs }: WaitOptions,
): Promise<void> {
  const who = `process ${owner.pid} on ${owner.host}: ${owner.what}, since ${owner.since}`;
  const giveUp = (state: string): KeelsonError =>
    new KeelsonError("KEELSON_LOCKED", `Cannot ${mine.what}: the owner of "${path}" ${state} (${who})`, {
      fix: `Resume or stop that process. If it no longer exists, remove "${path}"`,
    });
  const mustRenew = owner.processTable !== undefined || !(await isLocal(owner));
  let renewal = { time: await modifiedAt(path), waited: 0 };
  for (let waited = 0; (await readOwner(path))?.id === owner.id; waited += pollMilliseconds) {
    throwIfAborted(signal, `lock "${path}"`);
    const time = await modifiedAt(path);
    if (time !== renewal.time) renewal = { time, waited };
    if (mustRenew && waited - renewal.waited > silenceMs) throw giveUp("has stopped renewing that lock");
    if (waited > deadlineMs) throw giveUp("has held that lock for too long");
    if (!(await isAlive(owner))) await breakLock(path, owner, mine);
    // Waiting for another task of this same process is not worth reporting.
    else if (waited % reminderMilliseconds < pollMilliseconds && owner.pid !== process.pid)
      onWait?.(`Waiting for ${who}`);
    await pause(pollMilliseconds, signal);
  }
}

/** Undefined if the lock has just been released. */
async function modifiedAt(path: string): Promise<number | undefined> {
  return (await stat(path).catch(() => undefined))?.mtimeMs;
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

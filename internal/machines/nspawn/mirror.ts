import { readdir, readFile } from "node:fs/promises";
import { KeelsonError } from "../../errors.ts";
import { bootId, startTime } from "../../toolchain/processes.ts";
import { isRunning, parseProcessId, signalProcess, startDaemon } from "./processes.ts";
import { readOptional } from "../records.ts";
import { retryUntil } from "../retry.ts";
import { mirrorProgram, type MirrorSettings } from "./serve-mirror.ts";
import type { FleetPaths } from "./layout.ts";

/**
 * Starts the fleet's mirror unless it is running, and returns its port. A restarted mirror keeps its port. Throws
 * KEELSON_MACHINE_FAILED with the error from its log if it cannot listen.
 */
export async function ensureMirror(
  paths: FleetPaths,
  address: string,
  served: Pick<MirrorSettings, "folders" | "isProxy">,
): Promise<number> {
  const before = await readOptional(paths.mirrorRecord);
  const port = parsePort(before);
  if (port !== 0 && (await isRunning(parseProcessId(before)))) return port;
  const program = mirrorProgram({ address, port, ...served, record: paths.mirrorRecord });
  const args = ["--max-old-space-size=64", "--eval", program];
  const child = startDaemon(process.execPath, args, paths.mirrorLog);
  const listening = await retryUntil(10_000, async () => {
    const now = await readOptional(paths.mirrorRecord);
    if (now !== undefined && now !== before) return parsePort(now);
    return child.exitCode === null ? undefined : 0;
  });
  if (listening !== undefined && listening !== 0) return listening;
  const log = /^Error: .*$/m.exec((await readOptional(paths.mirrorLog)) ?? "")?.[0];
  throw new KeelsonError(
    "KEELSON_MACHINE_FAILED",
    `Cannot start the package mirror for local machines on "${address}": ${log ?? "it did not start listening"}`,
    { fix: "Check that no other process listens on that address, then run the same command again" },
  );
}

/** The port that the mirror has or had last; 0 if it never ran. */
export async function mirrorPort(paths: FleetPaths): Promise<number> {
  return parsePort(await readOptional(paths.mirrorRecord));
}

/** Stops the mirror and waits until it has exited. */
export async function stopMirror(paths: FleetPaths): Promise<void> {
  const boot = await bootId();
  for (const pid of await findMirrors(paths)) {
    const mirror = { pid, boot, started: (await startTime(pid)) ?? "" };
    await signalProcess(mirror, "SIGKILL");
    await retryUntil(10_000, async () => ((await isRunning(mirror)) ? undefined : true));
  }
}

/** Finds them by their program text, because a mirror that is still starting has not written its record yet. */
async function findMirrors({ mirrorRecord }: FleetPaths): Promise<readonly number[]> {
  const own = `"record":${JSON.stringify(mirrorRecord)}`;
  const found: number[] = [];
  for (const pid of (await readdir("/proc")).filter((name) => /^\d+$/.test(name))) {
    const [, , option, program] = (await readFile(`/proc/${pid}/cmdline`, "utf8").catch(() => "")).split(
      "\0",
    );
    if (option === "--eval" && program?.includes(own) === true) found.push(Number(pid));
  }
  return found;
}

function parsePort(record: string | undefined): number {
  return Number((record ?? "").trim().split(" ")[3] ?? 0);
}

import { mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { shellFile } from "../../shell/shell-file.ts";
import type { MachineSpec } from "../driver.ts";
import { createCgroups, guestInit, planCgroups, removeCgroups } from "./cgroups.ts";
import { realFolders } from "./guest-files.ts";
import { shortId, type Layout } from "../folders.ts";
import { machinePaths, type MachinePaths } from "./layout.ts";
import { removeTraces } from "./network.ts";
import { isRunning, parseProcessId, sendSignal, startDaemon } from "./processes.ts";
import { readOptional, writeAtomically } from "../records.ts";
import { retryUntil } from "../retry.ts";

const supervisorFile = shellFile(import.meta.url, "./supervisor.sh");

/** Boots the machine and leaves it to its supervisor. Does not wait. */
export async function launchMachine(
  layout: Layout,
  spec: MachineSpec,
  root: string,
  bridge: string,
): Promise<void> {
  const paths = machinePaths(layout, spec.fleet, spec.name);
  const id = shortId(paths.directory);
  await removeLeftovers(paths, id);
  const cgroups = await planCgroups(id);
  await writeAtomically(paths.cgroups, `${cgroups.join("\n")}\n`);
  await createCgroups(cgroups);
  // systemd-nspawn propagates mounts from here and wants it to be there.
  await mkdir("/run/systemd/nspawn", { recursive: true });
  await writeAtomically(paths.supervisorScript, supervisorFile.script());
  await writeAtomically(paths.wanted, "");
  const contained = [
    "--mount",
    "--propagation",
    "private",
    "sh",
    paths.supervisorScript,
    paths.directory,
    root,
  ];
  startDaemon("unshare", [...contained, ...nspawnArguments(paths, spec.name, id, bridge)], paths.console);
}

/** Cuts the machine's power and returns when nothing of it runs. */
export async function haltMachine(paths: MachinePaths): Promise<void> {
  await rm(paths.wanted, { force: true });
  const init = await guestInit(await readCgroups(paths));
  if (init !== undefined) {
    sendSignal(init, "SIGKILL");
    // Give nspawn time to clean up after itself.
    await retryUntil(5000, async () => ((await isSupervised(paths)) ? undefined : true));
  }
  await removeLeftovers(paths, shortId(paths.directory));
}

/** True while the machine's supervisor is running: the machine is up, booting or rebooting. */
export async function isSupervised(paths: MachinePaths): Promise<boolean> {
  return await isRunning(parseProcessId(await readOptional(paths.supervisorPid)));
}

/** The cgroups that the machine was given last. */
export async function readCgroups(paths: MachinePaths): Promise<readonly string[]> {
  return ((await readOptional(paths.cgroups)) ?? "").split("\n").filter((line) => line !== "");
}

async function removeLeftovers(paths: MachinePaths, id: string): Promise<void> {
  const supervisor = parseProcessId(await readOptional(paths.supervisorPid));
  // Kill the whole process group, including a child that has not joined its cgroups yet.
  if (supervisor !== undefined && (await isRunning(supervisor))) sendSignal(-supervisor.pid, "SIGKILL");
  await retryUntil(10_000, async () => ((await isRunning(supervisor)) ? undefined : true));
  await removeCgroups(await readCgroups(paths));
  await removeTraces(id);
}

function nspawnArguments(paths: MachinePaths, name: string, id: string, bridge: string): readonly string[] {
  const binds = Object.keys(realFolders).map(
    (folder) => `--bind=${join(paths.data, folder)}:/var/lib/${folder}`,
  );
  return [
    "--quiet",
    "--register=no",
    "--keep-unit",
    "--boot",
    `--directory=${join(paths.directory, "root")}`,
    `--machine=${id}`,
    `--hostname=${name}`,
    "--network-veth",
    `--network-bridge=${bridge}`,
    "--capability=all",
    "--system-call-filter=@known",
    "--resolv-conf=off",
    "--timezone=off",
    "--link-journal=no",
    "--console=read-only",
    "--bind=/dev/kmsg",
    ...binds,
    "--",
    "--show-status=yes",
    // systemd 256 and 257 refuse cgroup v1 without this option, and 258 refuses it altogether.
    "SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1",
  ];
}

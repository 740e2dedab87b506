import { mkdir, readFile, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { settings } from "../../toolchain/settings.ts";
import type { MachineOptions } from "../driver.ts";
import { freeSubnet, nthAddress } from "../free-subnet.ts";
import { raiseInotifyLimit, releaseInotifyLimit, withSystemLock } from "./inotify-limit.ts";
import { closeFirewall, openFirewall } from "./firewall.ts";
import { ensureKey } from "./keys.ts";
import { shortId, type Layout } from "../folders.ts";
import { fleetPaths } from "./layout.ts";
import { stopMirror, ensureMirror } from "./mirror.ts";
import { ensureBridge, removeBridge, usedNetworks } from "./network.ts";
import { ensurePackageArchive } from "./package-archive.ts";
import { namesIn, readRecord, writeAtomically } from "../records.ts";

/** The network that a fleet's machines share. The record is written before any of it is created. */
export interface FleetRecord {
  readonly subnet: string;
  readonly gateway: string;
  readonly bridge: string;
}

export interface Fleet extends FleetRecord {
  readonly mirrorPort: number;
  /** Whether the mirror is also a proxy for registries. */
  readonly isProxy: boolean;
}

/** Creates whatever is missing of the fleet's network, key and mirror. The caller holds the fleet's lock. */
export async function ensureFleet(
  layout: Layout,
  name: string,
  root: string,
  options: MachineOptions,
): Promise<Fleet> {
  const paths = fleetPaths(layout, name);
  const packages = await ensurePackageArchive(layout.cache, root, options);
  const record = await withSystemLock(`create the network "${name}" for local machines`, async () => {
    const fleet = (await readFleet(layout, name)) ?? (await newFleet(layout, name));
    // Done under the lock, so that the next fleet to choose a subnet sees this bridge.
    await ensureBridge(fleet.bridge, fleet.gateway);
    await openFirewall(fleet, options);
    return fleet;
  });
  await raiseInotifyLimit(record.bridge, paths.directory);
  await ensureKey(paths.key, "ed25519", `keelson-${name}`);
  const bundles = join(layout.cache, "bundles");
  await mkdir(bundles, { recursive: true });
  const isProxy = settings({}).sources.includes("download");
  const mirrorPort = await ensureMirror(paths, record.gateway, {
    folders: { apt: packages, bundles },
    isProxy,
  });
  return { ...record, mirrorPort, isProxy };
}

export async function readFleet(layout: Layout, name: string): Promise<FleetRecord | undefined> {
  return await readRecord<FleetRecord>(fleetPaths(layout, name).record);
}

/** Removes everything of the fleet if it has no machine left. The caller holds the fleet's lock. */
export async function removeEmptyFleet(layout: Layout, name: string): Promise<void> {
  const paths = fleetPaths(layout, name);
  if ((await namesIn(paths.machines)).length > 0) return;
  if (!(await namesIn(dirname(paths.directory))).includes(name)) return;
  const id = shortId(paths.directory);
  await stopMirror(paths);
  await closeFirewall(id);
  await removeBridge(id);
  await releaseInotifyLimit(id);
  // Deleted last, because the folder is the record of everything above.
  await rm(paths.directory, { recursive: true, force: true });
}

/** The fleet's private key, in OpenSSH form. */
export async function readFleetKey(layout: Layout, name: string): Promise<string> {
  return await readFile(fleetPaths(layout, name).key, "utf8");
}

async function newFleet(layout: Layout, name: string): Promise<FleetRecord> {
  const paths = fleetPaths(layout, name);
  const fleets = await namesIn(dirname(paths.directory));
  const records = await Promise.all(fleets.map((fleet) => readFleet(layout, fleet)));
  const recorded = records.flatMap((record) => (record === undefined ? [] : [record.subnet]));
  const subnet = freeSubnet([...(await usedNetworks()), ...recorded], paths.directory);
  const record = { subnet, gateway: nthAddress(subnet, 1), bridge: shortId(paths.directory) };
  await writeAtomically(paths.record, `${JSON.stringify(record, undefined, 2)}\n`);
  return record;
}

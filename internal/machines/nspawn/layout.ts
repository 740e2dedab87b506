import { join } from "node:path";
import type { Layout } from "../folders.ts";

/** Files of one fleet. */
export interface FleetPaths {
  readonly directory: string;
  readonly record: string;
  readonly key: string;
  readonly mirrorRecord: string;
  readonly mirrorLog: string;
  readonly machines: string;
}

export function fleetPaths(layout: Layout, fleet: string): FleetPaths {
  const directory = join(layout.state, "fleets", fleet);
  return {
    directory,
    record: join(directory, "fleet.json"),
    key: join(directory, "id_ed25519"),
    mirrorRecord: join(directory, "mirror.json"),
    mirrorLog: join(directory, "mirror.log"),
    machines: join(directory, "machines"),
  };
}

/** Files of one machine. */
export interface MachinePaths {
  readonly directory: string;
  readonly record: string;
  /** The machine's own login key. Without this file, it has the fleet's. */
  readonly key: string;
  /** Present once the guest's own files are all written. */
  readonly prepared: string;
  /** Present while the machine should run. */
  readonly wanted: string;
  readonly supervisorPid: string;
  readonly supervisorLock: string;
  readonly supervisorScript: string;
  readonly cgroups: string;
  readonly console: string;
  readonly upper: string;
  readonly data: string;
}

export function machinePaths(layout: Layout, fleet: string, name: string): MachinePaths {
  const directory = join(fleetPaths(layout, fleet).machines, name);
  return {
    directory,
    record: join(directory, "machine.json"),
    key: join(directory, "id_ed25519"),
    prepared: join(directory, "prepared"),
    wanted: join(directory, "wanted"),
    supervisorPid: join(directory, "supervisor.pid"),
    supervisorLock: join(directory, "supervisor.lock"),
    supervisorScript: join(directory, "supervise.sh"),
    cgroups: join(directory, "cgroups"),
    console: join(directory, "console.log"),
    upper: join(directory, "upper"),
    data: join(directory, "data"),
  };
}

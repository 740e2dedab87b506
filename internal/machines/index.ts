import { KeelsonError, type Problem, ProblemsError } from "../errors.ts";
import { containerDriver } from "./container/driver.ts";
import {
  type DriverKind,
  driverKinds,
  type MachineDriver,
  type MachineOptions,
  type MachineSpec,
} from "./driver.ts";
import { nspawnDriver } from "./nspawn/driver.ts";

export type { Machine, MachineDriver, MachineOptions, MachineSpec, MachineStatus } from "./driver.ts";

/** A driver, whether or not it works on this computer. */
export function localMachines(kind: DriverKind = "nspawn"): MachineDriver {
  return kind === "nspawn" ? nspawnDriver() : containerDriver(kind);
}

/**
 * The driver for a new fleet: the one that KEELSON_MACHINE_DRIVER names, or else the first that works.
 *
 * @param memory what the machines need, in GiB. @default - enough for one small cluster
 * @throws ProblemsError with what each driver lacks
 */
export async function chooseDriver(
  memory?: number,
  { fleet, ipv6, ...options }: Partial<MachineSpec> & MachineOptions = {},
): Promise<MachineDriver> {
  const allowed = allowedKinds();
  // Only nspawn has IPv6, and the machines of a fleet must share a network.
  const needsNspawn = ipv6 === true || (fleet !== undefined && (await nspawnDriver().list(fleet)).length > 0);
  const kinds =
    needsNspawn && allowed.includes("nspawn") ? new Set(["nspawn" as const, ...allowed]) : allowed;
  const problems: Problem[] = [];
  for (const kind of kinds) {
    const driver = localMachines(kind);
    const found = await driver.check(memory, options);
    if (found.length === 0) return driver;
    problems.push(...found.map((problem) => ({ ...problem, where: `driver "${kind}"` })));
  }
  // What is installed is the easiest to fix, so it comes first.
  const rank = ({ code }: Problem): number => Number(code === "KEELSON_TOOL_MISSING");
  problems.sort((a, b) => rank(a) - rank(b));
  const needs = allowed.length > 1 ? ", because none of the drivers works. One is enough" : "";
  throw new ProblemsError(`run local machines${needs}`, problems);
}

/** The driver that KEELSON_MACHINE_DRIVER names, or else all. */
export function allowedKinds(): readonly DriverKind[] {
  const name = process.env["KEELSON_MACHINE_DRIVER"] || undefined;
  const kinds = driverKinds.filter((kind) => name === undefined || kind === name);
  if (kinds.length > 0) return kinds;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot create local machines with the driver "${name ?? ""}": it does not exist`,
    { fix: `Set KEELSON_MACHINE_DRIVER to one of ${driverKinds.join(", ")}, or unset it` },
  );
}

import { KeelsonError, type Problem, ProblemsError } from "../errors.ts";
import { containerDriver } from "./container/driver.ts";
import { type DriverKind, driverKinds, type MachineDriver } from "./driver.ts";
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
export async function chooseDriver(memory?: number): Promise<MachineDriver> {
  const problems: Problem[] = [];
  const kinds = allowedKinds();
  for (const kind of kinds) {
    const driver = localMachines(kind);
    const found = await driver.check(memory);
    if (found.length === 0) return driver;
    problems.push(...found.map((problem) => ({ ...problem, where: `driver "${kind}"` })));
  }
  const needs = kinds.length > 1 ? ", because none of the drivers works. One is enough" : "";
  throw new ProblemsError(`run local machines${needs}`, problems);
}

/** The first driver that works and has machines of a fleet. */
export async function driverWith(fleet: string): Promise<MachineDriver | undefined> {
  for (const kind of driverKinds) {
    const driver = localMachines(kind);
    if ((await driver.check(0)).length === 0 && (await driver.list(fleet)).length > 0) return driver;
  }
  return undefined;
}

function allowedKinds(): readonly DriverKind[] {
  const name = process.env["KEELSON_MACHINE_DRIVER"] || undefined;
  const kinds = driverKinds.filter((kind) => name === undefined || kind === name);
  if (kinds.length > 0) return kinds;
  throw new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot create local machines with the driver "${name ?? ""}": it does not exist`,
    { fix: `Set KEELSON_MACHINE_DRIVER to one of ${driverKinds.join(", ")}, or unset it` },
  );
}

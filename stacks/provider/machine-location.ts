import { hostname } from "node:os";
import { KeelsonError } from "../../internal/errors.ts";
import type { DriverKind, MachineDriver, RecordedMachine } from "../../internal/machines/driver.ts";
import { deletesUnreachable } from "./consent.ts";
import type { Call, Prior } from "./resource.ts";

/** Where a local machine has its records and its disk. Missing in older states. */
export interface MachineLocation {
  readonly computer: string;
  readonly folder?: string;
  /** @default "nspawn" */
  readonly driver?: DriverKind;
}

/** The location of a driver's machines. */
export function locationOf({ folder, kind }: MachineDriver): MachineLocation {
  return { computer: hostname(), driver: kind, ...(folder !== undefined && { folder }) };
}

/** The kind of a recorded machine's driver. Undefined if its creation failed before that was recorded. */
export function kindOf({
  driver,
  address,
}: Partial<MachineLocation & RecordedMachine>): DriverKind | undefined {
  return driver ?? (address === undefined ? undefined : "nspawn");
}

/**
 * The driver that manages a recorded machine, whichever home folder this run has. Undefined if the machine is gone.
 *
 * @throws KeelsonError KEELSON_HOST_UNREACHABLE if it is on another computer
 */
export async function driverOf(
  { backend, warn }: Call,
  {
    id: name,
    outputs,
  }: Pick<Prior<unknown, MachineLocation & Omit<RecordedMachine, "name">>, "id" | "outputs">,
): Promise<MachineDriver | undefined> {
  const own = await backend.machines(kindOf(outputs));
  const found = await own.locate?.({ ...outputs, name });
  if (found !== undefined) return found;
  const { computer = hostname(), folder = own.folder } = outputs;
  // An interrupted run may have left a part of it. In any other folder, its name belongs to another stack's machine.
  if (computer === hostname()) return folder === own.folder ? own : undefined;
  if (!deletesUnreachable()) {
    throw new KeelsonError(
      "KEELSON_HOST_UNREACHABLE",
      `Cannot manage local machine "${name}": it is on computer "${computer}"`,
      { fix: "Run the command there. If the machine is gone, set PULUMI_K8S_DELETE_UNREACHABLE=true" },
    );
  }
  warn(`Local machine "${name}" was not deleted, and may still be running on computer "${computer}"`);
  return undefined;
}

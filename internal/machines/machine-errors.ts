import { KeelsonError } from "../errors.ts";
import type { MachineSpec } from "./driver.ts";

const label = /^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/;

/** @throws KeelsonError KEELSON_INVALID_INPUT if the name or the fleet is not an RFC 1123 label */
export function requireLabels({ name, fleet }: MachineSpec): void {
  for (const [property, value] of Object.entries({ name, fleet })) {
    if (label.test(value)) continue;
    const message = `Cannot create a machine: ${property} "${value}" is not an RFC 1123 label`;
    throw new KeelsonError("KEELSON_INVALID_INPUT", message);
  }
}

/** @throws KeelsonError KEELSON_INVALID_INPUT if the machine that has this name is in another fleet */
export function requireSameFleet({ name, fleet }: MachineSpec, known: string | undefined): void {
  if (known === undefined || known === fleet) return;
  const state = `a local machine with that name already exists in the network "${known}" (the LocalCluster's \`fleet\` property)`;
  throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot create machine "${name}": ${state}`);
}

/** The error of an action that failed on a machine. */
export function machineError(name: string, action: string, state: string): KeelsonError {
  return new KeelsonError("KEELSON_MACHINE_FAILED", `Cannot ${action} machine "${name}": ${state}`);
}

import type { MachineDriver } from "./driver.ts";

/** A local machine as a stack's state knows it. */
export interface KnownMachine {
  readonly name: string;
  readonly address: string;
}

/**
 * Explains why a local machine must not be contacted; undefined if it is running at that address. Once its bridge is
 * gone, packets for the address would follow the default route to some unrelated host.
 */
export async function absenceOf(
  machines: Pick<MachineDriver, "inspect" | "locate">,
  { name, address }: KnownMachine,
): Promise<string | undefined> {
  const found = await ((await machines.locate?.({ name, address })) ?? machines).inspect(name);
  if (found?.machine.address !== address) return `local machine "${name}" no longer exists`;
  return found.status === "running" ? undefined : `local machine "${name}" is powered off`;
}

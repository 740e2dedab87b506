import { stat, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Restore } from "../../../bootstrap/index.ts";
import { defaultLayout } from "../../../internal/machines/folders.ts";
import { machinePaths } from "../../../internal/machines/nspawn/layout.ts";
import { runCommand } from "../harness/command.ts";
import type { ControlPlaneRunSettings } from "./interruptible-control-plane.ts";
import type { Start } from "./killable-run.ts";
import type { HaFleet } from "./ha-fleet.ts";

/**
 * Applies a control plane in a separate process that the test can kill. Its settings, including keys, are written to
 * `folder`.
 */
export async function controlPlaneStarter(
  fleet: HaFleet,
  folder: string,
  wanted: readonly string[],
  restore?: Restore,
): Promise<Start> {
  const path = join(folder, "settings.json");
  const settings: ControlPlaneRunSettings = { ...fleet.attachment(), wanted, ...(restore && { restore }) };
  fleet.serveDuringApply(wanted);
  await writeFile(path, JSON.stringify(settings), { mode: 0o600 });
  const script = join(import.meta.dirname, "interruptible-control-plane.ts");
  return (env) => runCommand(process.execPath, [script, path], { env });
}

/** True if a file exists on a machine, even one that is powered off. Otherwise undefined. */
export async function isOnMachine(fleet: HaFleet, host: string, path: string): Promise<true | undefined> {
  const name = fleet.attachment().fleet;
  const { upper } = machinePaths(defaultLayout(), name, `${name}-${host}`);
  return await stat(join(upper, path)).then(
    () => true,
    () => undefined,
  );
}

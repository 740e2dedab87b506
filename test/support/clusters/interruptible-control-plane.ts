/**
 * Usage: `interruptible-control-plane.ts SETTINGS_FILE`. Applies a control plane to a fleet that another process created, and
 * blocks at the phase that KEELSON_TEST_STOP_AT names, for example `Plane:leave`.
 */
import { readFile } from "node:fs/promises";
import type { Restore } from "../../../bootstrap/index.ts";
import { stopAt } from "../provider/stop-at.ts";
import { type Attachment, HaFleet } from "./ha-fleet.ts";

/** The content of the settings file. */
export interface ControlPlaneRunSettings extends Attachment {
  readonly wanted: readonly string[];
  readonly restore?: Restore;
}

const settings = JSON.parse(await readFile(process.argv[2] ?? "", "utf8")) as ControlPlaneRunSettings;
const fleet = HaFleet.attach(settings);
const onPhase = stopAt("Plane");
await fleet.apply(settings.wanted, onPhase === undefined ? {} : { onPhase }, settings.restore);
await fleet.pool.close();

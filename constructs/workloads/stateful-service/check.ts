import { check, checkIsObject, objectLiteral, someProperties, integer } from "../../core/check.ts";
import { oneOf } from "../../../internal/validation/schema.ts";
import type { Draft } from "../../core/draft.ts";
import { isPlainObject } from "../../values/json.ts";
import { checkPorts, checkSpread } from "../pod/check.ts";
import { checkHealth } from "../pod/check-health.ts";
import { checkMainPort, mainPort } from "../pod/main-port.ts";
import { type Ports, tcpPortsOf } from "../pod/probes.ts";
import { retentionPolicy } from "../../storage/check.ts";
import { profileOf } from "../../core/profile.ts";
import { storageFor } from "../../storage/storage.ts";
import { checkVolumeBackup } from "../volume-backup/check.ts";
import { backupDefaultsOf, ownVolumesOf } from "./backup.ts";
import type { StatefulServiceProps } from "./props.ts";
import { numbersOf } from "../../networking/ports.ts";

const statefulSchema = someProperties(
  {},
  {
    replicas: integer(0, 1000),
    expose: oneOf("cluster", "clusterSet"),
    retention: objectLiteral({}, { whenDeleted: retentionPolicy, whenScaled: retentionPolicy }),
  },
);

/** Validates the properties that are specific to a StatefulService. */
export function checkStatefulService(draft: Draft, props: StatefulServiceProps): void {
  const { port, ports, health, spread, volumes } = props;
  checkMainPort(draft, port);
  const [name, number] = mainPort(port, "main");
  if (ports !== undefined) checkPorts(draft, "ports", ports, { own: { [name]: number } });
  check(draft, "", props, statefulSchema);
  checkSpread(draft, spread);
  if (health !== undefined) checkHealth(draft, "health", health, tcpPortsOf(props, portsOf(props)));
  if (!checkIsObject(draft, "volumes", volumes, '{ data: { path: "/data", size: "10Gi" } }')) return;
  for (const [name, volume] of Object.entries(volumes as Readonly<Record<string, unknown>>)) {
    if (!isPlainObject(volume) || volume["whenDeleted"] === undefined) continue;
    draft.report("invalid-value", `volumes.${name}.whenDeleted`, {
      message: "a StatefulService does not support whenDeleted on individual volumes",
      fix: 'Set retention: { whenDeleted: "Delete" } on the StatefulService instead',
    });
  }
  if (draft.hasErrors) return;
  const modes = ownVolumesOf(props).map(
    ([, volume]) => storageFor(profileOf(draft.construct), volume).accessMode,
  );
  checkVolumeBackup(draft, props, backupDefaultsOf("", props), modes);
}

/** Returns the container ports by name, the main port first. */
export function portsOf({ port, ports }: StatefulServiceProps): Ports {
  const [name, number] = mainPort(port, "main");
  return numbersOf({ [name]: number, ...ports });
}

// The rules for postgresql.conf follow CloudNativePG's admission webhook, so that they fail before anything is applied.
import { parseQuantity } from "../../internal/validation/quantity.ts";
import type { Draft } from "../core/draft.ts";
import { resourcesOf } from "../core/size.ts";
import type { PostgresProps } from "./props.ts";

export const defaultResources = "medium";

/** Returns the settings for postgresql.conf as text. */
export function parametersOf(props: PostgresProps): Readonly<Record<string, string>> {
  const given = Object.entries(props.parameters ?? {}).map(([name, value]) => [name, textOf(value)] as const);
  // PostgreSQL's default is 128MB, whatever the container's limit is.
  const quarter = Math.max(1, Math.floor(memoryOf(props) / 4 / 2 ** 20));
  return { shared_buffers: `${quarter}MB`, ...Object.fromEntries(given) };
}

/** Reports the settings that the operator rejects. The other properties must be valid. */
export function checkParameters(draft: Draft, props: PostgresProps, instances: number): void {
  const parameters = parametersOf(props);
  const report: Report = (name, message, fix = "Remove the setting") => {
    draft.report("invalid-value", `parameters.${name}`, { message, fix });
  };
  for (const [name, value] of Object.entries(parameters)) checkSetting(report, name, value);
  checkAmounts(report, parameters, memoryOf(props));
  if (instances > 1 && isOff.test(parameters["wal_log_hints"] ?? "on"))
    report("wal_log_hints", "a former primary needs this setting to rejoin as a replica");
}

type Report = (name: string, message: string, fix?: string) => void;

function checkSetting(report: Report, name: string, value: string): void {
  if (name.toLowerCase() === "shared_preload_libraries")
    report(
      name,
      "CloudNativePG builds this setting from a list",
      "Remove the setting, and list the libraries in sharedPreloadLibraries",
    );
  if (managed.test(name.toLowerCase())) report(name, "CloudNativePG manages this setting");
  if (amounts.includes(name) && bytesOf(value) === undefined)
    report(name, `"${value}" is not an amount with a unit`, 'Use kB, MB, GB or TB, as in "512MB"');
  if (switches.includes(name) && !isOn.test(value) && !isOff.test(value))
    report(name, `"${value}" is neither on nor off`, "Use true or false");
  if (name === "wal_level" && !["logical", "replica"].includes(value))
    report(name, `"${value}" does not support replicas and backups`, 'Use "logical" or "replica"');
}

function checkAmounts(report: Report, parameters: Readonly<Record<string, string>>, memory: number): void {
  const { shared_buffers: buffers = "", min_wal_size: min = "80MB", max_wal_size: max = "1GB" } = parameters;
  if ((bytesOf(buffers) ?? 0) > memory)
    report("shared_buffers", `${buffers} exceeds an instance's memory`, "Lower it, or raise resources");
  if ((bytesOf(min) ?? 0) < (bytesOf(max) ?? Infinity)) return;
  const name = "max_wal_size" in parameters ? "max_wal_size" : "min_wal_size";
  report(name, `min_wal_size (${min}) is not below max_wal_size (${max})`, "Change one of the two");
}

const amounts = ["shared_buffers", "min_wal_size", "max_wal_size"];
const switches = ["hot_standby_feedback", "sync_replication_slots", "wal_log_hints"];
const isOn = /^(on|true|yes|1)$/i;
const isOff = /^(off|false|no|0)$/i;

const managed = new RegExp(
  `^(${[
    "archive_(mode|command|cleanup_command)|restore_command",
    "recovery_(target.*|end_command|min_apply_delay)|promote_trigger_file",
    "primary_(conninfo|slot_name)|synchronous_standby_names|synchronized_standby_slots|hot_standby",
    String.raw`pg_failover_slots\.(primary_dsn|standby_slot_names)`,
    "(config|external_pid|hba|ident)_file|(data|stats_temp)_directory|temp_tablespaces",
    "listen_addresses|port|unix_socket_.+|bonjour(_name)?|cluster_name",
    "ssl(_(ca|cert|crl|dh_params|key)_file|_ecdh_curve|_passphrase_command.*|_prefer_server_ciphers)?",
    "log_(destination|directory|file_mode|filename|rotation_.+|truncate_on_rotation)",
    "logging_collector|syslog_.+|event_source",
    "allow_system_table_mods|data_sync_retry|jit_provider|restart_after_crash",
  ].join("|")})$`,
);

function textOf(value: string | number | boolean): string {
  if (typeof value === "boolean") return value ? "on" : "off";
  return String(value);
}

function memoryOf({ resources = defaultResources }: PostgresProps): number {
  return parseQuantity(resourcesOf(resources).requests?.["memory"]) ?? 0;
}

/** The unit is required, because PostgreSQL and the operator read a bare number differently. */
function bytesOf(amount: string): number | undefined {
  const [, count, unit = ""] = /^([1-9]\d*) ?([kMGT])B$/.exec(amount) ?? [];
  return count === undefined ? undefined : Number(count) * 1024 ** ("kMGT".indexOf(unit) + 1);
}

import type { Construct } from "constructs";
import { didYouMean } from "../../internal/validation/nearest.ts";
import { Draft } from "../core/draft.ts";
import type { Identity } from "../core/identity.ts";
import { addAlerts, type WorkloadAlerts } from "../monitoring/alerts.ts";
import { canEvaluateRules } from "../monitoring/rules.ts";
import { isPlainObject } from "../values/json.ts";
import { daysUntilOld } from "../workloads/scheduled-job/schedule.ts";
import { defaultInstances } from "./cluster.ts";
import type { PostgresProps } from "./props.ts";

/** Adds the standard alerts if the cluster can evaluate them, and the program's own. */
export function addPostgresAlerts(
  scope: Construct & { readonly namespace: string | undefined },
  draft: Draft,
  identity: Identity,
  props: PostgresProps,
): void {
  // Only alerts that the program asks for are worth a finding.
  const isMonitored = canEvaluateRules(new Draft(scope), scope, "alerts");
  const pods = `namespace="${scope.namespace ?? ""}",pod=~"${identity.name}-[0-9]+"`;
  checkRemoved(draft, props);
  const all = Object.entries({ ...(isMonitored && standardAlerts(pods, props)), ...props.alerts }).flatMap(
    ([name, alert]) => {
      if (alert === false) return [];
      const when = isPlainObject(alert) ? alert.when : undefined;
      return [[name, typeof when === "function" ? { ...alert, when: () => when(pods) } : alert] as const];
    },
  );
  addAlerts(scope, draft, identity, Object.fromEntries(all));
}

function checkRemoved(draft: Draft, props: PostgresProps): void {
  const backup = { to: "s3://any", credentials: "iam" } as const;
  const known = Object.keys(standardAlerts("", { instances: defaultInstances, backup }));
  for (const [name, alert] of Object.entries(props.alerts ?? {})) {
    if (alert !== false || known.includes(name)) continue;
    draft.report("unknown-property", `alerts.${name}`, {
      message: `there is no standard alert of this name to remove${didYouMean(name, known)}`,
      fix: `Use one of ${known.join(", ")}`,
    });
  }
}

function standardAlerts(
  pods: string,
  { backup, instances = defaultInstances }: Pick<PostgresProps, "backup" | "instances">,
): WorkloadAlerts {
  const replication = (name: string): string => `cnpg_pg_replication_${name}{${pods}}`;
  const archiver = (name: string): string => `cnpg_pg_stat_archiver_last_${name}_time{${pods}}`;
  const backups = (name: string): string =>
    `max(barman_cloud_cloudnative_pg_io_last_${name}_backup_timestamp{${pods}})`;
  return {
    PostgresDown: {
      when: `absent(${replication("in_recovery")} == 0)`,
      summary: "The database has no primary",
    },
    ...(instances > 1 && {
      PostgresReplicaMissing: {
        when: `max(${replication("streaming_replicas")}) < ${instances - 1}`,
        forMinutes: 15,
        severity: "warning",
        summary: `Only {{ $value }} of ${instances - 1} replicas follow the primary`,
      },
      PostgresReplicaLagging: {
        when: `${replication("lag")} > 300`,
        severity: "warning",
        summary: "Replica {{ $labels.pod }} is {{ $value | humanizeDuration }} behind the primary",
      },
    }),
    ...(backup && {
      PostgresArchivingFailed: {
        when: `${archiver("failed")} > ${archiver("archived")}`,
        summary: "{{ $labels.pod }} cannot archive its write-ahead log, which will fill its volume",
      },
      PostgresBackupMissing: {
        when: `${backups("available")} == 0`,
        forMinutes: 60,
        summary: "The database has no base backup, so it cannot be restored",
      },
      PostgresBackupOld: {
        when: `time() - (${backups("available")} > 0) > ${daysUntilOld(backup.schedule) * 86_400}`,
        summary: "The last base backup of the database is {{ $value | humanizeDuration }} old",
      },
      PostgresBackupFailed: {
        when: `${backups("failed")} > ${backups("available")}`,
        summary: "The last base backup of the database failed",
      },
    }),
  };
}

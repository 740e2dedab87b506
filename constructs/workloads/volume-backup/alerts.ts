import type { Construct } from "constructs";
import { Draft } from "../../core/draft.ts";
import type { WorkloadAlerts } from "../../monitoring/alerts.ts";
import { canEvaluateRules } from "../../monitoring/rules.ts";
import { daysUntilOld } from "../scheduled-job/schedule.ts";

/** Returns the alerts of a backup CronJob, from kube-state-metrics. It has none if the cluster cannot evaluate them. */
export function backupAlerts(
  scope: Construct & { readonly namespace: string | undefined },
  cronJob: string,
  schedule: string,
): WorkloadAlerts {
  if (!canEvaluateRules(new Draft(scope), scope, "backup")) return {};
  const metric = (name: string): string =>
    `max(kube_cronjob_${name}{namespace="${scope.namespace ?? ""}",cronjob="${cronJob}"})`;
  const succeeded = `(${metric("status_last_successful_time")} or ${metric("created")})`;
  return {
    VolumeBackupFailed: {
      when: `${metric("status_last_schedule_time")} > ${succeeded} unless ${metric("status_active")} > 0`,
      summary: `The last run of CronJob ${cronJob} failed. Its pod's log has the cause`,
    },
    VolumeBackupOld: {
      when: `time() - ${succeeded} > ${daysUntilOld(schedule) * 86_400}`,
      summary: `CronJob ${cronJob} has not completed a backup for {{ $value | humanizeDuration }}`,
    },
  };
}

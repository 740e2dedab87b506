import type { Alert } from "./options.ts";

const certificate = "Certificate {{ $labels.exported_namespace }}/{{ $labels.name }}";
const etcd = (part: string): string =>
  `sum by (instance) (rate(etcd_request_duration_seconds_${part}{operation=~"create|update|delete"}[5m]))`;
const hosted = (metric: string): string => `max by (hosted_in) (keelson_hosted_backup_${metric})`;

/** The default alerts of every cluster. */
export const standardAlerts: Readonly<Record<string, Alert>> = {
  NodeDown: {
    when: 'kube_node_status_condition{condition="Ready",status="true"} == 0',
    forMinutes: 2,
    summary: "Node {{ $labels.node }} is not ready",
  },
  DiskFull: {
    // The kubelet starts to evict pods below 15% of free space.
    when: "min by (node, device) (node_filesystem_avail_bytes / node_filesystem_size_bytes and node_filesystem_readonly == 0) < 0.2",
    summary: "{{ $labels.device }} of node {{ $labels.node }} has {{ $value | humanizePercentage }} left",
  },
  VolumeFull: {
    when: "kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes < 0.1",
    summary:
      "Volume {{ $labels.namespace }}/{{ $labels.persistentvolumeclaim }} has {{ $value | humanizePercentage }} left",
  },
  CertificateDue: {
    when: "(certmanager_certificate_renewal_timestamp_seconds > 0) < time() - 86400",
    summary: `${certificate} should have been renewed a day ago`,
  },
  CertificateMissing: {
    when: 'certmanager_certificate_ready_status{condition="True"} == 0',
    forMinutes: 15,
    summary: `${certificate} is not issued`,
  },
  BackupOld: {
    when: "time() - keelson_backup_taken_seconds > 2 * keelson_backup_every_seconds or keelson_backup_failed == 1",
    forMinutes: 30,
    summary: "The last snapshot of the cluster failed, or two were missed",
  },
  EtcdSlow: {
    when: `${etcd("sum")} / ${etcd("count")} > 0.25`,
    forMinutes: 10,
    summary: "A write to etcd takes {{ $value | humanizeDuration }} from {{ $labels.instance }}",
  },
  PodCrashing: {
    when: "increase(kube_pod_container_status_restarts_total[15m]) > 2",
    severity: "warning",
    summary: "Pod {{ $labels.namespace }}/{{ $labels.pod }} keeps restarting",
  },
  TargetDown: {
    when: "up == 0",
    forMinutes: 10,
    severity: "warning",
    summary: "The metrics of {{ $labels.instance }} ({{ $labels.job }}) cannot be read",
  },
  RuleFailing: {
    when: "increase(vmalert_execution_errors_total[5m]) > 0",
    forMinutes: 10,
    severity: "warning",
    summary: "A rule cannot be evaluated. The log of pod {{ $labels.namespace }}/{{ $labels.pod }} names it",
  },
  RolloutFailed: {
    // Flagger keeps reporting the failure after the program has been reverted to the serving version.
    when: "flagger_canary_status > 1 and changes(flagger_canary_status[1h]) > 0",
    forMinutes: 0,
    severity: "warning",
    summary: "The new version of {{ $labels.exported_namespace }}/{{ $labels.name }} was taken back",
  },
};

/** The alerts of a control plane that keelson runs. Only for such a one is etcd's quota known, in bytes. */
export function controlPlaneAlerts(quota: number | undefined): Readonly<Record<string, Alert>> {
  if (quota === undefined) return {};
  return {
    ClusterCertificateExpiring: {
      // Hosts renew with 90 days left, `pulumi up` with 60, and a kubelet with 36 at the latest.
      when: "min by (node, hosted_in) (keelson_certificate_expiry_seconds) - time() < 30 * 86400",
      forMinutes: 15,
      summary:
        "A Kubernetes certificate {{ with $labels.hosted_in }}of the hosted cluster in namespace {{ . }}{{ else }}on node {{ $labels.node }}{{ end }} expires in less than 30 days",
    },
    HostedBackupOld: {
      // Each control plane host reports the same record, and one whose timer has stopped reports an old one.
      when: `time() - ${hosted("taken_seconds")} > 2 * ${hosted("every_seconds")} or ${hosted("failed")} == 1`,
      forMinutes: 30,
      summary:
        "The last snapshot of the hosted cluster in namespace {{ $labels.hosted_in }} failed, or two were missed",
    },
    EtcdFull: {
      when: `max(apiserver_storage_size_bytes) / ${quota} > 0.8`,
      summary: "etcd uses {{ $value | humanizePercentage }} of its quota, at which it refuses all writes",
    },
  };
}

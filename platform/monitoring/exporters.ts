import { Chart } from "cdk8s";
import { NodeAgent, strategicPatch, Worker } from "../../constructs/index.ts";
import { hostMetricsFolder } from "../../internal/names/platform-constants.ts";
import { fillPlaceholders } from "../../internal/shell/placeholders.ts";
import { shellFile } from "../../internal/shell/shell-file.ts";
import type { PlatformContext } from "../add-on.ts";
import { smallContainer, singleReplica } from "../presets.ts";

const backupMetrics = shellFile(import.meta.url, "./backup-metrics.sh");

/** Adds node-exporter for CPU, memory and disk metrics. It uses the pod network, so that it opens no host port. */
export function addNodeExporter(chart: Chart, context: PlatformContext): void {
  const collectors = [
    "cpu",
    "diskstats",
    "filesystem",
    "loadavg",
    "meminfo",
    "netclass",
    "pressure",
    "stat",
    "vmstat",
  ];
  // A volume of its own, because only root can enter the folder above it.
  const timers = context.isSelfManaged ? [{ name: "timers", path: hostMetricsFolder }] : [];
  new NodeAgent(chart, "nodes", {
    ...smallContainer(context.image("node-exporter"), "64Mi"),
    args: [
      ...["--path.rootfs=/host", "--path.procfs=/host/proc", "--path.sysfs=/host/sys"],
      "--collector.disable-defaults",
      ...collectors.map((collector) => `--collector.${collector}`),
      ...timers.flatMap(({ path }) => ["--collector.textfile", `--collector.textfile.directory=${path}`]),
      "--collector.netclass.ignored-devices=^(cali|veth|lxc)",
      "--collector.filesystem.mount-points-exclude=^/(dev|proc|sys|run|var/lib/(kubelet|containerd)/.+)($|/)",
    ],
    health: { ready: { tcp: 9100 } },
    metrics: { port: 9100 },
    access: { to: [] },
    patch: {
      container: strategicPatch({
        volumeMounts: [
          { name: "host", mountPath: "/host", readOnly: true, mountPropagation: "HostToContainer" },
          ...timers.map(({ name, path }) => ({ name, mountPath: path, readOnly: true })),
        ],
      }),
      pod: strategicPatch({
        volumes: [
          { name: "host", hostPath: { path: "/" } },
          ...timers.map(({ name, path }) => ({
            name,
            hostPath: { path, type: "DirectoryOrCreate" as const },
          })),
        ],
      }),
    },
  });
}

/** Adds kube-state-metrics, without permission to read Secrets. */
export function addObjectExporter(chart: Chart, context: PlatformContext): void {
  const resources = [
    ...([
      "nodes",
      "pods",
      "namespaces",
      "persistentvolumeclaims",
      "persistentvolumes",
      "resourcequotas",
    ] as const),
    ...([
      "deployments.apps",
      "statefulsets.apps",
      "daemonsets.apps",
      "jobs.batch",
      "cronjobs.batch",
    ] as const),
    ...(["horizontalpodautoscalers.autoscaling", "poddisruptionbudgets.policy"] as const),
  ];
  new Worker(chart, "objects", {
    ...smallContainer(context.image("kube-state-metrics"), "256Mi"),
    ...singleReplica("a second replica would duplicate every series"),
    args: [`--resources=${resources.map((resource) => resource.split(".")[0]).join(",")}`],
    health: { ready: { http: "/readyz", port: 8081 } },
    metrics: { port: 8080 },
    rights: [{ verbs: ["list", "watch"], resources, scope: "cluster" }],
  });
}

/**
 * Exports the time of the last etcd snapshot. Hosts record it in a ConfigMap in kube-system, so the pod must run there
 * to mount it.
 */
export function addBackupExporter(chart: Chart, everySeconds: number, context: PlatformContext): void {
  const script = fillPlaceholders(backupMetrics, { EVERY_SECONDS: everySeconds });
  new Worker(new Chart(chart.node.root, "system", { namespace: "kube-system" }), "keelson-backup-metrics", {
    ...smallContainer(context.image("busybox"), "32Mi"),
    ...singleReplica("a second replica would duplicate every series"),
    command: ["sh", "-c", script],
    health: { ready: { http: "/metrics", port: 8080 } },
    metrics: { port: 8080 },
    access: { to: [] },
    patch: {
      container: strategicPatch({ volumeMounts: [{ name: "record", mountPath: "/record" }] }),
      pod: strategicPatch({
        volumes: [{ name: "record", configMap: { name: "keelson-backup", optional: true } }],
      }),
    },
  });
}

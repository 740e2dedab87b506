import type { Chart } from "cdk8s";
import { Config, WebService } from "../../constructs/index.ts";
import { yamlSafeJson } from "../../internal/validation/yaml-safe-json.ts";
import { type AddOn, type AddOnPlan, namespaceOf, type PlatformContext } from "../add-on.ts";
import { read, victoriaDatabase } from "../presets.ts";
import { type MonitoringOptions, monitoringSchema, validateMonitoring } from "./options.ts";
import { addAlerting } from "./alerting.ts";
import { dashboard } from "./dashboard.ts";
import { addBackupExporter, addNodeExporter, addObjectExporter } from "./exporters.ts";
import { listConfigMaps, loadedFolder, withLoader } from "./loader.ts";
import { scrapeConfig } from "./scrape.ts";

const name = "monitoring";
const namespace = namespaceOf({ name });

/** The in-cluster URL of the Prometheus-compatible query API. */
export const metricsUrl = `http://metrics.${namespace}`;

/**
 * Stores and displays metrics and sends alerts, with VictoriaMetrics, node-exporter, kube-state-metrics and
 * Alertmanager.
 */
export const monitoring: AddOn<MonitoringOptions<unknown>> = {
  schema: monitoringSchema,
  validate: validateMonitoring,
  plan,
};

function plan(options: MonitoringOptions<unknown>, context: PlatformContext): AddOnPlan {
  const { backupSeconds } = context;
  const images = [
    "victoria-metrics",
    "vmalert",
    "alertmanager",
    "node-exporter",
    "kube-state-metrics",
    "kubectl",
  ] as const;
  return {
    name,
    images: backupSeconds === undefined ? images : [...images, "busybox"],
    // node-exporter mounts the node's file systems.
    podSecurity: "privileged",
    apiGroups: [],
    profile: { monitoring: { namespace, labels: {}, finds: "annotations", loadsConfigMaps: true } },
    render: (chart) => {
      addDatabase(chart, options, context);
      addAlerting(chart, options, metricsUrl, context);
      addNodeExporter(chart, context);
      addObjectExporter(chart, context);
      if (backupSeconds !== undefined) addBackupExporter(chart, backupSeconds, context);
    },
  };
}

function addDatabase(chart: Chart, options: MonitoringOptions<unknown>, context: PlatformContext): void {
  const data = {
    "scrape.yaml": yamlSafeJson(scrapeConfig(options)),
    "cluster.json": JSON.stringify(dashboard),
  };
  const args = [
    "-promscrape.config=/etc/metrics/scrape.yaml",
    "-promscrape.kubernetesSDCheckInterval=10s",
    // An API server with many CRDs exceeds the default limit of 16 MB.
    "-promscrape.maxScrapeSize=64MiB",
    // A pod is discovered once for each of its ports.
    "-promscrape.suppressDuplicateScrapeTargetErrors",
    `-vmui.customDashboardsPath=${loadedFolder}`,
    "-vmalert.proxyURL=http://rules",
    // Canary analysis needs the last few seconds, which queries omit by default.
    "-search.latencyOffset=2s",
    "-memory.allowedPercent=40",
  ];
  const clients = [namespaceOf({ name: "rollouts" })];
  const port = 8428;
  const task = {
    kind: "dashboard",
    database: `http://127.0.0.1:${port}`,
    cluster: "/etc/metrics/cluster.json",
  } as const;
  new WebService(chart, "metrics", {
    ...victoriaDatabase(context.image("victoria-metrics"), options, { port, args, clients }),
    ...withLoader(chart, task, context, { "/etc/metrics": new Config(chart, "settings", { data }) }),
    metrics: {},
    rights: [
      { verbs: read, resources: ["pods", "nodes"], scope: "cluster" },
      { verbs: read, resources: ["services", "endpointslices.discovery.k8s.io"], scope: "cluster" },
      { verbs: ["get"], resources: ["nodes/metrics"] },
      { verbs: ["get"], urls: ["/metrics"] },
      listConfigMaps,
    ],
  });
}

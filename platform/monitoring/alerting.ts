import type { Chart } from "cdk8s";
import { Config, type Late, Secret, WebService } from "../../constructs/index.ts";
import { yamlSafeJson } from "../../internal/validation/yaml-safe-json.ts";
import type { PlatformContext } from "../add-on.ts";
import { smallContainer, singleReplica } from "../presets.ts";
import type { MonitoringOptions } from "./options.ts";
import { controlPlaneAlerts, standardAlerts } from "./alerts.ts";
import { listConfigMaps, loadedFolder, withLoader } from "./loader.ts";

type Options = MonitoringOptions<unknown>;

/** An outage raises both alerts of an SLO. */
const fastBurnMutesSlow = {
  source_matchers: ["alertname=ErrorBudgetBurnFast"],
  target_matchers: ["alertname=ErrorBudgetBurnSlow"],
  equal: ["namespace", "route", "slo"],
};

/** Adds vmalert, which evaluates the alerting rules, and Alertmanager, which sends the notifications. */
export function addAlerting(
  chart: Chart,
  options: Options,
  database: string,
  context: PlatformContext,
): void {
  const common = {
    ...singleReplica("the metrics database has one replica too"),
    access: { from: ["namespace"] },
    metrics: {},
  } as const;
  const alertmanager = new WebService(chart, "alerts", {
    ...smallContainer(context.image("alertmanager")),
    ...common,
    args: ["--config.file=/etc/alerts/config.yaml", "--storage.path=/tmp", "--cluster.listen-address="],
    files: { "/etc/alerts": new Secret(chart, "receivers", { data: receiversOf(options, context) }) },
    port: 9093,
    health: { ready: "/-/ready" },
  });
  const data = {
    "rules.yaml": yamlSafeJson({ groups: [{ name: "cluster", rules: rulesOf(options, context) }] }),
  };
  new WebService(chart, "rules", {
    ...smallContainer(context.image("vmalert")),
    ...common,
    args: [
      "-rule=/etc/rules/rules.yaml",
      `-rule=${loadedFolder}/*.yaml`,
      "-configCheckInterval=10s",
      "-evaluationInterval=30s",
      "-rule.evalDelay=2s",
      // vmalert also stores the state of pending alerts in the database, so that it survives a restart.
      ...["datasource", "remoteWrite", "remoteRead"].map((use) => `-${use}.url=${database}`),
      `-notifier.url=${alertmanager.url}`,
    ],
    ...withLoader(chart, { kind: "rules", vmalert: "/vmalert-prod" }, context, {
      "/etc/rules": new Config(chart, "alert-rules", { data }),
    }),
    rights: [listConfigMaps],
    port: 8880,
    health: { ready: "/health" },
  });
}

function rulesOf({ alerts }: Options, { etcdQuota }: PlatformContext): readonly object[] {
  return Object.entries({ ...standardAlerts, ...controlPlaneAlerts(etcdQuota), ...alerts }).flatMap(
    ([alert, given]) => {
      if (given === false) return [];
      const { when, forMinutes = 5, severity = "critical", summary } = given;
      return [{ alert, expr: when, for: `${forMinutes}m`, labels: { severity }, annotations: { summary } }];
    },
  );
}

function receiversOf(
  { webhook, alertmanager }: Options,
  { secret }: PlatformContext,
): Readonly<Record<string, string | Late<string>>> {
  const receiver = {
    name: "default",
    ...(webhook !== undefined && { webhook_configs: [{ url_file: "/etc/alerts/webhook" }] }),
  };
  const config = {
    // An alert that joins an existing group is sent up to five minutes later, so each app and objective has its own.
    route: { receiver: receiver.name, group_by: ["alertname", "namespace", "app", "route", "slo"] },
    receivers: [receiver],
    inhibit_rules: [fastBurnMutesSlow],
  };
  return {
    "config.yaml": alertmanager === undefined ? yamlSafeJson(config) : secret(alertmanager),
    ...(webhook !== undefined && { webhook: secret(webhook) }),
  };
}

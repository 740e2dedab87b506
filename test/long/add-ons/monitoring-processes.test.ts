import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { Chart } from "cdk8s";
import { parse } from "yaml";
import { Dashboard, Route } from "../../../constructs/index.ts";
import { render } from "../../../constructs/testing/index.ts";
import { at, listAt } from "../../../constructs/values/manifest-fields.ts";
import { sources } from "../../../scripts/kubernetes/custom-resources.ts";
import { goModule } from "../../../scripts/kubernetes/spec.ts";
import { webService } from "../../support/constructs/constructs.ts";
import { expectDashboard } from "../../support/platform/dashboard-browser.ts";
import { during, eventually } from "../../support/platform/gateway-requests.ts";
import { describeLong } from "../../support/harness/long.ts";
import { MonitoringLab } from "../../support/platform/monitoring-lab.ts";
import { type Notified, promql, ruleGroups } from "../../support/platform/prometheus-api.ts";

/** Every character that JSON, the shell or awk treats specially. */
const awkward = "a\\\\b \\n \\u003c \"c\" 'd' <e> & $(f) `g` %s \t é\\";

function shop(chart: Chart, when = "vector(1)"): void {
  const web = webService({ alerts: { Always: { when, summary: awkward, forMinutes: 0 } } }, chart);
  const slo = { availability: 99.9, latency: { percent: 99, underMs: 1000 } } as const;
  new Route(chart, "front", { host: "shop.example.com", to: web, slo });
  new Dashboard(chart, "overview", { panels: { Targets: { query: "sum by (job) (up)" } } });
}

describeLong("The monitoring add-on as processes", () => {
  const lab = new MonitoringLab();
  const deploy = (namespace: string, app: (chart: Chart) => void, profile = lab.profile): Promise<void> =>
    lab.apply([
      { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } },
      ...render(app, { namespace, profile }).objects,
    ]);
  const notified = (alertname: string, labels: object = {}): Notified =>
    lab.notified.find((alert) =>
      Object.entries({ alertname, ...labels }).every(([key, value]) => alert.labels[key] === value),
    ) ?? assert.fail(`no ${alertname} in ${JSON.stringify(lab.notified)}`);
  const configMap = (name: string, kind: string, data: object): object => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name, namespace: "shop", labels: { "keelson.dev/monitoring": kind } },
    data,
  });
  const withRequests = (work: () => Promise<unknown>): Promise<unknown> =>
    during(
      { address: "127.0.0.1", url: lab.url("http").replace("127.0.0.1", "shop.example.com") },
      work,
      250,
    );
  const expectGroups = (...groups: readonly string[]): Promise<void> =>
    eventually(async () => {
      assert.deepEqual(await ruleGroups(lab.url("rules")), ["cluster", ...groups].toSorted());
    });

  before(async () => {
    await deploy("shop", shop);
    await lab.apply([
      configMap("broken", "rules", { "rules.yaml": "groups: [", name: "other" }),
      configMap("broken-dashboard", "dashboard", { "dashboard.json": "{" }),
    ]);
  });

  // No controller runs, so the Service has no endpoints, and the gateway itself answers with an error.
  it("sends the errors of a route to the webhook as one critical alert", async () => {
    await withRequests(() =>
      eventually(() => Promise.resolve().then(() => void notified("ErrorBudgetBurnFast")), 240),
    );

    const { labels, annotations } = notified("ErrorBudgetBurnFast");
    assert.partialDeepStrictEqual(labels, {
      namespace: "shop",
      route: "front",
      slo: "availability",
      severity: "critical",
    });
    assert.equal(
      annotations["summary"],
      "100% of the requests to route shop/front fail, and its SLO allows 0.1%",
    );
    const [latency] = await promql(lab.url("metrics"), 'slo:sli_error:ratio_rate5m{slo="latency"}');
    assert.ok(Number(latency?.value?.[1]) < 0.5, JSON.stringify(latency));
    const alerts: unknown = await (
      await fetch(`${lab.url("alerts")}/api/v2/alerts?filter=alertname=ErrorBudgetBurnSlow`)
    ).json();
    assert.equal(at(listAt({ alerts }, "alerts")[0], "status", "state"), "suppressed");
  });

  it("sends a workload's alert with its text unchanged, and names the invalid ConfigMap beside it", () =>
    eventually(async () => {
      assert.equal(notified("Always", { namespace: "shop", app: "web" }).annotations["summary"], awkward);
      notified("RulesRejected", { namespace: "shop", configmap: "broken" });
      await Promise.resolve();
    }));

  it("shows the app's dashboard in Chromium, although another one is invalid", async function () {
    await withRequests(() =>
      expectDashboard(this, { url: lab.url("metrics"), title: "shop/overview" }, (graphs) => {
        const message = JSON.stringify(graphs);
        assert.match(graphs["Requests"]?.join() ?? "", /^50\d$/, message);
        assert.deepEqual(graphs["Errors"], ["5xx"], message);
        assert.deepEqual(graphs["Latency"], ["median", "99th percentile"], message);
        assert.deepEqual(graphs["Error budget left"]?.toSorted(), ["availability", "latency"], message);
        assert.match(graphs["Targets"]?.join() ?? "", /pods/, message);
      }),
    );

    const all: unknown = await (await fetch(`${lab.url("metrics")}/vmui/custom-dashboards`)).json();
    assert.deepEqual(
      listAt(all, "dashboardsSettings").map(({ title }) => title),
      ["Cluster", "shop/overview"],
    );
  });

  it("keeps the previous rules of a workload whose new expression is invalid, and loads those of others", async () => {
    await deploy("shop", (chart) => {
      shop(chart, "no_such_function(up)");
    });
    await deploy("blog", (chart) =>
      webService({ alerts: { Never: { when: "up < 0", summary: "Never" } } }, chart),
    );

    const rejected = ["rejected shop_broken.yaml", "rejected shop_web-alerts.yaml"];
    await expectGroups("blog/web-alerts", "shop/front-slo", "shop/web-alerts", ...rejected);
    assert.match(lab.processes.log("rules-loader"), /Rejected shop_web-alerts.yaml:\n.*no_such_function/s);
  });

  it("removes the rules of deleted ConfigMaps, and the alerts about corrected ones", async () => {
    await deploy("shop", shop);
    for (const path of ["shop/configmaps/broken", "blog/configmaps/web-alerts"])
      await lab.server.client.request({ method: "DELETE", path: `/api/v1/namespaces/${path}` });

    await expectGroups("shop/front-slo", "shop/web-alerts");
  });

  it("renders PrometheusRules that the Prometheus Operator's CRD accepts", async () => {
    const {
      module = "",
      release = "",
      file = "",
    } = sources.find((each) => each.file.endsWith("_podmonitors.yaml")) ?? {};
    const path = join(goModule(module, release, true) ?? "", file.replace("podmonitors", "prometheusrules"));
    await lab.apply([parse(await readFile(path, "utf8")) as object]);
    const gateway = { name: "edge", namespace: "infra", implementation: "traefik" } as const;

    await deploy("own", shop, {
      kubernetes: "1.35",
      gateway,
      monitoring: { namespace: "prometheus", labels: {} },
    });

    const stored = await lab.server.client.find(
      "/apis/monitoring.coreos.com/v1/namespaces/own/prometheusrules",
    );
    assert.deepEqual(
      listAt(stored, "items").map((item) => at(item, "metadata", "name")),
      ["front-slo", "web-alerts"],
    );
  });

  it("keeps the rules while the API server is unreachable", async () => {
    const before = lab.processes.log("rules-loader").length;

    await lab.processes.stop("proxy");

    await eventually(async () => {
      assert.match(lab.processes.log("rules-loader").slice(before), /(wget:.*){3}/s);
      assert.deepEqual(await ruleGroups(lab.url("rules")), ["cluster", "shop/front-slo", "shop/web-alerts"]);
    });
  });
});

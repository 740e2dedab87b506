import { sloSeries } from "./slo-rules.ts";
import { routerMetrics, type Traffic } from "./traffic.ts";

/** A row of a dashboard, in the format of VictoriaMetrics' web UI (vmui). */
export interface Row {
  readonly title: string;
  readonly panels: readonly Panel[];
}

interface Panel {
  readonly title: string;
  readonly unit: string;
  readonly expr: readonly string[];
  /** The legend of each query. An empty one shows the series' labels. */
  readonly alias: readonly string[];
  /** In twelfths of the row. */
  readonly width: number;
}

/** A graph of queries, keyed by their legends. */
export function panel(title: string, unit: string, queries: Readonly<Record<string, string>>): Panel {
  return { title, unit, expr: Object.values(queries), alias: Object.keys(queries), width: 4 };
}

/** A route's requests, errors and latency, and the state of its objectives. */
export function routeRow({ namespace, route, selector, slo }: Traffic): Row {
  const { requests, durations, failed, timed } = routerMetrics;
  const count = (filter = ""): string => `sum(increase(${requests}{${selector}${filter}}[2m]))`;
  const quantile = (share: number): string =>
    `1000 * histogram_quantile(${share}, sum by (le) (increase(${durations}_bucket{${selector},${timed}}[2m])))`;
  const own = `{namespace="${namespace}",route="${route}"}`;
  const objectives = [
    panel("Error budget left", "%", { "{{slo}}": `100 * ${sloSeries.budgetLeft}${own}` }),
    panel("Burn rate (at 1, the budget lasts 30 days)", "", { "{{slo}}": `${sloSeries.burnRate}${own}` }),
  ];
  const panels = [
    panel("Requests", "/s", { "{{code}}": `sum by (code) (increase(${requests}{${selector}}[2m])) / 120` }),
    panel("Errors", "%", { "5xx": `100 * (${count(`,${failed}`)} or vector(0)) / (${count()} > 0)` }),
    panel("Latency", "ms", { median: quantile(0.5), "99th percentile": quantile(0.99) }),
    ...((slo.availability ?? slo.latency) === undefined ? [] : objectives),
  ];
  return { title: `Route ${route}`, panels };
}

/** The resource use and restarts of the selected pods. */
export function podsRow(pods: string): Row {
  const byPod = (query: string): Readonly<Record<string, string>> => ({
    "{{pod}}": `sum by (pod) (${query})`,
  });
  const panels = [
    panel("CPU", "cores", byPod(`rate(container_cpu_usage_seconds_total{${pods}}[2m])`)),
    panel("Memory", "MiB", byPod(`container_memory_working_set_bytes{${pods}} / 2^20`)),
    panel(
      "Restarts in an hour",
      "",
      byPod(`increase(kube_pod_container_status_restarts_total{${pods}}[1h])`),
    ),
  ];
  return { title: "Pods", panels };
}

import type { Rule } from "./rules.ts";
import { routerMetrics, type Traffic } from "./traffic.ts";

const periodDays = 30;

/**
 * The multi-window, multi-burn-rate alerts of Google's SRE Workbook, with Sloth's windows. An alert fires if the budget
 * burns faster than `rate` in both windows of a pair: the long one ignores blips, and the short one ends the alert soon
 * after the errors do. At rate 1, the budget lasts exactly one period.
 */
const burnAlerts = [
  {
    alert: "ErrorBudgetBurnFast",
    severity: "critical",
    pairs: [
      { short: "5m", long: "1h", rate: 14.4 },
      { short: "30m", long: "6h", rate: 6 },
    ],
  },
  {
    alert: "ErrorBudgetBurnSlow",
    severity: "warning",
    pairs: [
      { short: "2h", long: "1d", rate: 3 },
      { short: "6h", long: "3d", rate: 1 },
    ],
  },
] as const;

const windows = new Set(burnAlerts.flatMap(({ pairs }) => pairs.flatMap(({ short, long }) => [short, long])));

/** The names of the recorded series that dashboards show. Each has the labels `namespace`, `route` and `slo`. */
export const sloSeries = {
  burnRate: "slo:current_burn_rate:ratio",
  budgetLeft: "slo:period_error_budget_remaining:ratio",
} as const;

/** One objective, as a share of bad requests. */
interface Indicator {
  readonly slo: "availability" | "latency";
  readonly percent: number;
  /** Completes "3% of the requests …". */
  readonly symptom: string;
  /** Queries for the number of requests in a window. */
  readonly bad: (window: string) => string;
  readonly total: (window: string) => string;
}

/** The recording and alerting rules for a route's objectives. */
export function sloRules(traffic: Traffic, isVictoriaMetrics: boolean): readonly Rule[] {
  // Traefik creates the series of a status code with its first response, and increase() may ignore a first sample.
  const increase = isVictoriaMetrics ? "increase_pure" : "increase";
  return indicatorsOf(traffic, increase).flatMap((indicator) => rulesOf(traffic, indicator));
}

function indicatorsOf(
  { selector, slo: { availability, latency } }: Traffic,
  increase: string,
): readonly Indicator[] {
  const { requests, durations, failed, timed } = routerMetrics;
  // Not rate(): VictoriaMetrics divides by the age of a young series instead of the window. One minute of errors
  // would count as a whole window of them.
  const count = (metric: string, window: string, ...filters: readonly string[]): string =>
    `sum(${increase}(${metric}{${[selector, ...filters].join(",")}}[${window}]))`;
  const indicators: Indicator[] = [];
  if (availability !== undefined) {
    indicators.push({
      slo: "availability",
      percent: availability,
      symptom: "fail",
      bad: (window) => `(${count(requests, window, failed)} or vector(0))`,
      total: (window) => count(requests, window),
    });
  }
  if (latency !== undefined) {
    const seconds = latency.underMs / 1000;
    // Prometheus 3 stores the bound 1 as "1.0".
    const bound = Number.isInteger(seconds) ? `le=~"${seconds}([.]0)?"` : `le="${seconds}"`;
    const total = (window: string): string => count(`${durations}_count`, window, timed);
    indicators.push({
      slo: "latency",
      percent: latency.percent,
      symptom: `take longer than ${latency.underMs} ms`,
      bad: (window) => `(${total(window)} - ${count(`${durations}_bucket`, window, timed, bound)})`,
      total,
    });
  }
  return indicators;
}

function rulesOf(
  { namespace, route }: Traffic,
  { slo, percent, symptom, bad, total }: Indicator,
): readonly Rule[] {
  const labels = { namespace, route, slo };
  const own = `{namespace="${namespace}",route="${route}",slo="${slo}"}`;
  const allowedPercent = Number((100 - percent).toPrecision(8));
  const budget = Number((allowedPercent / 100).toPrecision(8));
  const ratio = (window: string): string => `slo:sli_error:ratio_rate${window}`;
  const inPeriod = (series: string): string => `sum(sum_over_time(${series}${own}[${periodDays}d]))`;
  const [badSeries, totalSeries] = ["slo:bad_requests:increase5m", "slo:requests:increase5m"];
  const recorded = {
    // Without traffic there is no ratio, rather than NaN.
    ...Object.fromEntries(
      [...windows].map((window) => [ratio(window), `${bad(window)} / (${total(window)} > 0)`]),
    ),
    [badSeries]: bad("5m"),
    [totalSeries]: total("5m"),
    [sloSeries.burnRate]: `${ratio("5m")}${own} / ${budget}`,
    // Weighted by requests, so that one error in a quiet night costs no more than one at noon.
    [sloSeries.budgetLeft]: `(1 - ${inPeriod(badSeries)} / (${inPeriod(totalSeries)} > 0) / ${budget}) or vector(1)`,
  };
  const alerts = burnAlerts.map(({ alert, severity, pairs }) => ({
    alert,
    expr: pairs
      .map(({ short, long, rate }) =>
        [short, long].map((window) => `${ratio(window)}${own} > ${rate} * ${budget}`),
      )
      .map((conditions) => `(${conditions.join(" and ")})`)
      .join(" or "),
    labels: { ...labels, severity },
    annotations: {
      summary: `{{ $value | humanizePercentage }} of the requests to route ${namespace}/${route} ${symptom}, and its SLO allows ${allowedPercent}%`,
      description: `At this rate, the error budget for ${periodDays} days lasts less than ${periodDays / pairs[1].rate} days`,
    },
  }));
  return [...Object.entries(recorded).map(([record, expr]) => ({ record, expr, labels })), ...alerts];
}

import { check, checkIsObject, integer, portNumber, show } from "../../core/check.ts";
import { anything, object, text } from "../../../internal/validation/schema.ts";
import type { Draft } from "../../core/draft.ts";
import type { Identity } from "../../core/identity.ts";
import type { PodMonitor } from "../../kubernetes/types-custom.ts";
import { type Ports, tcpPortsOf } from "../pod/probes.ts";
import type { PodProps } from "../pod/props.ts";
import type { Profile } from "../../../clusters/profile.ts";
import { numbersOf } from "../../networking/ports.ts";

/**
 * The workload's Prometheus metrics endpoint. It renders a PodMonitor or `prometheus.io/*` annotations, depending on
 * the cluster profile.
 *
 * @example
 * metrics: { port: 9090, path: "/metrics" }
 */
export interface Metrics {
  /**
   * The name or number of the container port to scrape. A number that no container declares is added as a port named
   * `metrics`.
   *
   * @default - the main port
   */
  readonly port?: number | string;
  /** The HTTP path to scrape. @default "/metrics" */
  readonly path?: `/${string}`;
  /** The scrape interval in seconds. @default - Prometheus' global scrape interval */
  readonly intervalSeconds?: number;
}

/** The container port that Prometheus scrapes. */
export interface ScrapedPort {
  readonly name: string;
  readonly number: number;
  readonly path: string;
  readonly intervalSeconds: number | undefined;
}

/**
 * Resolves the port to scrape. Returns undefined without `metrics` or if the port does not exist. `ports` are the main
 * container's.
 */
export function scrapedPort(
  draft: Draft,
  props: PodProps & { readonly metrics?: Metrics },
  ports: Ports,
): ScrapedPort | undefined {
  if (props.metrics === undefined) return undefined;
  const all = portsOfPod(props, ports);
  const { port = Object.keys(tcpPortsOf(props, ports))[0], path, intervalSeconds } = props.metrics;
  const why = "the conventional path for Prometheus metrics";
  const place = { path: draft.withDefault("metrics.path", path, "/metrics", why), intervalSeconds };
  if (typeof port === "number") {
    const known = Object.entries(all).find(([, number]) => number === port);
    return { name: known?.[0] ?? "metrics", number: port, ...place };
  }
  const number = port === undefined ? undefined : all[port];
  return port === undefined || number === undefined ? undefined : { name: port, number, ...place };
}

const metricsSchema = object(
  {},
  { port: anything, path: text(/^\/\S*$/, 'a path that starts with "/"'), intervalSeconds: integer(1, 3600) },
);

/** Validates `metrics`, and warns if the cluster profile has no monitoring. */
export function checkMetrics(
  draft: Draft,
  props: PodProps & { readonly metrics?: Metrics },
  ports: Ports,
  profile: Profile,
): void {
  const { metrics } = props;
  if (metrics === undefined || !checkIsObject(draft, "metrics", metrics, "{ port: 9090 }")) return;
  check(draft, "metrics", metrics, metricsSchema);
  checkMetricsPort(draft, metrics.port, portsOfPod(props, ports), Object.keys(tcpPortsOf(props, ports))[0]);
  if (profile.monitoring !== undefined) return;
  draft.report("metrics-unscraped", "metrics", {
    message: "the metrics will not be scraped, because the cluster profile has no monitoring",
    fix: 'Add monitoring to the cluster\'s platform. For your own Prometheus, call useProfile(app, { kubernetes: "1.35", monitoring: { namespace: "monitoring", labels: {} } })',
  });
}

/** Renders the PodMonitor for the Prometheus Operator. */
export function podMonitorOf(
  { name, labels, selector }: Identity,
  { name: port, path, intervalSeconds }: ScrapedPort,
  monitoring: NonNullable<Profile["monitoring"]>,
): PodMonitor {
  const interval = intervalSeconds === undefined ? {} : { interval: `${intervalSeconds}s` };
  return {
    apiVersion: "monitoring.coreos.com/v1",
    kind: "PodMonitor",
    metadata: { name, labels: { ...labels, ...monitoring.labels } },
    spec: {
      selector: { matchLabels: selector },
      podMetricsEndpoints: [{ port, path, ...interval }],
    },
  };
}

/** Returns the pod annotations for a Prometheus that discovers targets by annotation. */
export function scrapeAnnotations({
  number,
  path,
  intervalSeconds,
}: ScrapedPort): Readonly<Record<string, string>> {
  return {
    "prometheus.io/scrape": "true",
    "prometheus.io/port": String(number),
    "prometheus.io/path": path,
    ...(intervalSeconds !== undefined && { "prometheus.io/interval": `${intervalSeconds}s` }),
  };
}

function checkMetricsPort(draft: Draft, port: unknown, all: Ports, main: string | undefined): void {
  if (typeof port === "number") {
    check(draft, "metrics.port", port, portNumber);
    const taken = all["metrics"];
    if (taken === undefined || taken === port || Object.values(all).includes(port)) return;
    draft.report("invalid-value", "metrics.port", {
      message: `the pod already has a port named "metrics" with a different number (${taken})`,
      fix: 'Use port: "metrics", or rename the other port',
    });
    return;
  }
  if (port === undefined ? main !== undefined : Object.keys(all).includes(port as string)) return;
  const names = Object.keys(all);
  draft.report("port-missing", "metrics.port", {
    message:
      port === undefined
        ? "the workload has no main port to scrape"
        : `the pod has no port named ${show(port)}`,
    fix:
      names.length === 0
        ? "Set metrics.port to a port number"
        : `Use a port number, or one of ${names.join(", ")}`,
  });
}

/**
 * Returns the pod's TCP ports by name. Init containers are excluded, because they exit before the main container starts.
 */
function portsOfPod(props: PodProps, ports: Ports): Ports {
  const { sidecars, containers } = props;
  const sides = [sidecars, containers].flatMap((group) => Object.values(group ?? {}));
  return Object.assign(
    {},
    tcpPortsOf(props, ports),
    ...sides.map((side) => tcpPortsOf(side, numbersOf(side.ports))),
  ) as Ports;
}

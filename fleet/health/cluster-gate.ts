import { appNameOf, listApps, readAppHealth } from "../../delivery/health/cluster-apps.ts";
import type { TargetCluster } from "../../delivery/index.ts";
import type { HealthResult } from "../driver/backend.ts";
import type { RolloutRules } from "../waves/waves.ts";
import { type GateTiming, type HealthCheck, probeCheck, waitForGate } from "./health-gate.ts";

/** The HTTP and Prometheus probes of a rollout. */
export type Probes = Pick<RolloutRules, "http" | "prometheus">;

/** The probes of an app's own waves. They apply on the clusters that run the app. */
export interface AppProbes extends Probes {
  readonly app: string;
  readonly namespace: string;
}

/** What a health gate leaves out: an app everywhere, an app on one cluster, or a whole cluster. */
export interface Unchecked {
  /** The name of a Workload. @default - all apps and probes of the cluster */
  readonly app?: string;
  /** The name of a cluster. @default - all clusters */
  readonly cluster?: string;
}

/** What the gate of a cluster checks besides the readiness of its apps. */
export interface ClusterChecks {
  /** The probes for every cluster. */
  readonly probes: Probes;
  readonly apps: readonly AppProbes[];
  readonly ignore: readonly Unchecked[];
}

/**
 * Waits until all apps that keelson has deployed to a cluster, from any stack, are healthy and pass their probes for the
 * whole soak time.
 *
 * @throws KeelsonError KEELSON_ABORTED, or the error of a request that the API server rejects
 */
export function waitUntilClusterHealthy(
  target: TargetCluster,
  checks: ClusterChecks,
  timing: GateTiming,
): Promise<HealthResult> {
  const { signal } = timing;
  const ignored = checks.ignore.filter(({ cluster = target.name }) => cluster === target.name);
  const isChecked = (name: string): boolean => !ignored.some(({ app = name }) => app === name);
  const clusterProbes = probeCheck(target, "", checks.probes, signal);
  const appProbes = checks.apps
    .filter(({ app }) => isChecked(app))
    .map((each) => ({ ...each, check: probeCheck(target, each.namespace, each, signal) }));
  return waitForGate(target, timing, async () => {
    const apps = (await listApps(target, signal)).filter((app) => isChecked(appNameOf(app)));
    const health = await readAppHealth(target, apps, signal);
    const unready = health.map(({ app, state, reasons }) =>
      ofApp(app, { hasFailed: state === "failed", reasons }),
    );
    if (unready.some(({ reasons }) => reasons.length > 0)) return combine(unready);
    // A renamed app keeps the name of its inventory, so probes find their app by its namespace.
    const running = appProbes.filter(({ namespace }) =>
      apps.some((app) => app.metadata.namespace === namespace),
    );
    const probed = running.map(async ({ app, check }) => ofApp(app, await check()));
    return combine(await Promise.all([...probed, clusterProbes()]));
  });
}

/** Whether a gate leaves out a whole cluster. */
export function isUnchecked(ignore: readonly Unchecked[], name: string): boolean {
  return ignore.some(({ app, cluster }) => app === undefined && cluster === name);
}

function ofApp(app: string, { hasFailed, reasons }: HealthCheck): HealthCheck {
  return {
    hasFailed,
    reasons: reasons.length === 0 ? [] : [`app "${app}": ${reasons.slice(0, 3).join("; ")}`],
  };
}

function combine(checks: readonly HealthCheck[]): HealthCheck {
  return {
    hasFailed: checks.some(({ hasFailed }) => hasFailed),
    reasons: checks.flatMap(({ reasons }) => reasons),
  };
}

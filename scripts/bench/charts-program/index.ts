import { HelmChart, WebService } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";

/** What the benchmark decides. */
export interface ChartsSettings {
  readonly kubeconfigPath: string;
  readonly charts: readonly {
    name: string;
    chart: string;
    valuesFiles: readonly string[];
    values?: Record<string, unknown>;
  }[];
  /** The number of further Workloads, each with one WebService. @default 0 */
  readonly services?: number;
}

const {
  kubeconfigPath,
  charts,
  services = 0,
} = JSON.parse(process.env["BENCH_SETTINGS"] ?? "") as ChartsSettings;
const edge = new ExistingCluster("edge", { kubeconfig: kubeconfigPath, profile: { kubernetes: "1.35" } });
for (const { name, ...props } of charts) {
  new Workload(name, {
    clusters: [edge],
    namespace: { name, podSecurity: "privileged" },
    // No container runs, so no load balancer, volume or aggregated API would become ready.
    wait: false,
    app: (chart) => {
      new HelmChart(chart, name, props);
    },
  });
}
for (let index = 0; index < services; index += 1) {
  new Workload(`web-${index}`, {
    clusters: [edge],
    wait: false,
    app: (chart) => {
      new WebService(chart, "web", {
        image: "registry.example/web:1",
        port: 8080,
        health: { ready: "/readyz" },
      });
    },
  });
}

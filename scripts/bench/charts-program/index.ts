import { HelmChart } from "keelson/constructs";
import { ExistingCluster, Workload } from "keelson/stacks";

/** What the benchmark decides. */
export interface ChartsSettings {
  readonly kubeconfigPath: string;
  readonly charts: readonly { name: string; chart: string; valuesFiles: readonly string[] }[];
}

const { kubeconfigPath, charts } = JSON.parse(process.env["BENCH_SETTINGS"] ?? "") as ChartsSettings;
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

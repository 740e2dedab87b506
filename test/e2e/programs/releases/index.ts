import { readFileSync } from "node:fs";
import type { Chart } from "cdk8s";
import { ExistingCluster, Workload } from "../../../../stacks/index.ts";

// The module exports the app and the cluster's profile. Earlier versions of keelson run this program too.
const { module, release } = JSON.parse(process.env["TEST_RELEASE"] ?? "") as {
  module: string;
  release: unknown;
};
const { addApp, profile } = (await import(`./${module}.ts`)) as {
  addApp: (chart: Chart, release: unknown) => void;
  profile: { kubernetes: "1.35" };
};
const kubeconfig = readFileSync(process.env["TEST_KUBECONFIG"] ?? "", "utf8");
const lab = new ExistingCluster("lab", { kubeconfig, profile });

for (const engine of ["objects", "set"] as const) {
  new Workload(engine, {
    clusters: [lab],
    engine,
    app: (chart) => {
      addApp(chart, release);
    },
  });
}

import { readFileSync } from "node:fs";
import { ApiObject } from "cdk8s";
import { HelmChart } from "../../../../constructs/index.ts";
import { ExistingCluster, lateSecret, Workload } from "../../../../stacks/index.ts";
import type { ChartProgram } from "../../../support/charts/charts.ts";

const { engine, token, workloads, ...props } = JSON.parse(process.env["TEST_PROGRAM"] ?? "") as ChartProgram;
const kubeconfig = readFileSync(process.env["TEST_KUBECONFIG"] ?? "", "utf8");
const edge = new ExistingCluster("edge", { kubeconfig, profile: { kubernetes: "1.35" } });
const all: NonNullable<typeof workloads> = workloads ?? { shop: {} };

for (const [name, { namespace = "default", hasChart = true }] of Object.entries(all)) {
  new Workload(name, {
    clusters: [edge],
    engine,
    // The API server has no nodes, so no pod becomes ready.
    ...(engine === "set" && { wait: false }),
    ...(workloads !== undefined && engine === "set" && { set: { adopt: "always" } }),
    namespace: { name: namespace, create: false },
    app: (chart) => {
      const values = { ...props.values, ...(token !== undefined && { token: lateSecret(token) }) };
      if (hasChart) new HelmChart(chart, "db", { ...props, values });
      else new ApiObject(chart, "rest", { apiVersion: "v1", kind: "ConfigMap", metadata: { name } });
    },
  });
}

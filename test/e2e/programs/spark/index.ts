import { readFileSync } from "node:fs";
import type { Chart } from "cdk8s";
import { HelmChart, RawObject } from "../../../../constructs/index.ts";
import { ExistingCluster, Workload } from "../../../../stacks/index.ts";

/** What this program deploys. */
export interface SparkProgram {
  /** The folder of the operator's chart. */
  readonly chart: string;
  /** A module that exports `addJob`. The test writes it, because it imports generated constructs. */
  readonly jobs: string;
  readonly engine: "objects" | "set";
  readonly wait?: boolean;
  /** Whether the job has a Workload of its own, which depends on the operator's. @default false */
  readonly isSeparate?: boolean;
  /** The argument of Spark's example pi.py. @default - the job is suspended */
  readonly partitions?: string;
}

const program = JSON.parse(process.env["TEST_PROGRAM"] ?? "") as SparkProgram;
const { engine, wait = false, isSeparate = false, partitions } = program;
const { addJob } = (await import(program.jobs)) as { addJob: (chart: Chart, partitions?: string) => void };
const kubeconfig = readFileSync(process.env["TEST_KUBECONFIG"] ?? "", "utf8");

const lab = new ExistingCluster("lab", { kubeconfig, profile: { kubernetes: "1.35" } });
const common = { clusters: [lab], engine, ...(engine === "set" && { wait }) };

const spark = new Workload("spark", {
  ...common,
  namespace: { name: "spark", podSecurity: "baseline" },
  app: (chart) => {
    new HelmChart(chart, "spark-operator", {
      chart: program.chart,
      values: { spark: { jobNamespaces: ["spark"] } },
    });
    if (!isSeparate) addJob(chart, partitions);
  },
});

// It stands for whatever a release does after the job.
new Workload(
  "next",
  {
    ...common,
    namespace: { name: "spark", create: false },
    app: (chart) => {
      new RawObject(chart, "next", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "next" } });
      if (isSeparate) addJob(chart, partitions);
    },
  },
  { dependsOn: [spark] },
);

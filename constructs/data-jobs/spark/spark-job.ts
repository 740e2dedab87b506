import type { Construct } from "constructs";
import { DataJob } from "../data-job.ts";
import { spark } from "./engine.ts";
import type { SparkJobProps } from "./props.ts";

/**
 * An Apache Spark job, which the operator of `platform.spark` runs. It renders a SparkApplication, a ServiceAccount
 * with the driver's RBAC permissions, and a NetworkPolicy. The job runs again when its properties change.
 *
 * @example
 * new SparkJob(chart, "report", { image: "ghcr.io/acme/report:1.4.2", main: "/app/report.py", executors: 4 });
 * @see https://www.kubeflow.org/docs/components/spark-operator/
 */
export class SparkJob extends DataJob<SparkJobProps> {
  constructor(scope: Construct, id: string, props: SparkJobProps) {
    super(scope, id, spark, props);
  }
}

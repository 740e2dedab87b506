import type { Construct } from "constructs";
import { DataJob } from "../data-job.ts";
import { flink } from "./engine.ts";
import type { FlinkJobProps } from "./props.ts";
import { withCredentials } from "./state.ts";

/**
 * An Apache Flink job with a cluster of its own, which the Flink Kubernetes Operator runs and upgrades. It renders a
 * FlinkDeployment, a ServiceAccount with Flink's RBAC permissions, and a NetworkPolicy.
 *
 * @example
 * new FlinkJob(chart, "clicks", {
 *   image: "ghcr.io/acme/clicks:1.4.2",
 *   version: "1.20",
 *   jar: "/app/clicks.jar",
 *   state: { url: "s3://state/clicks" },
 * });
 * @see https://nightlies.apache.org/flink/flink-kubernetes-operator-docs-stable/
 */
export class FlinkJob extends DataJob<FlinkJobProps> {
  constructor(scope: Construct, id: string, props: FlinkJobProps) {
    super(scope, id, flink, withCredentials(props));
  }
}

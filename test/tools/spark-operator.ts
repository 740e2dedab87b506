import { join } from "node:path";
import { type Artifact, hostTarget } from "../../internal/toolchain/artifact.ts";
import { moduleSource } from "./module-source.ts";

const upstream = "github.com/kubeflow/spark-operator/v2";

/** Kubeflow's Spark operator: one binary for the controller and the webhook. */
export function sparkOperatorArtifact(): Artifact {
  const name = "spark-operator";
  const build = { module: name, packages: { [name]: `${upstream}/cmd/operator` }, go: "1.26.0", minutes: 2 };
  return { name, version: "2.6.1", target: hostTarget(), files: [name], build };
}

/** The folder of the operator's own Helm chart, inside its Go module, which Go downloads and verifies. */
export async function sparkOperatorChart(): Promise<string> {
  return join(await moduleSource(sparkOperatorArtifact(), upstream), "charts", "spark-operator-chart");
}

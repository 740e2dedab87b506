import type { Upstream } from "../upstream.ts";

const tag = "2.6.1";

export const upstream: Upstream = {
  images: {
    // It has no `build`: the operator runs spark-submit, so its image contains Java and Spark.
    "spark-operator": {
      repository: "ghcr.io/kubeflow/spark-operator/controller",
      tag,
      dockerfile: {
        releases: ["2.6.1"],
        source: "kubeflow/spark-operator Dockerfile",
        binaries: { "spark-operator": "usr/bin/spark-operator" },
        entrypoint: ["/usr/bin/entrypoint.sh"],
        hasLauncher: true,
        user: "185:185",
      },
    },
  },
  crds: {
    "crds.ts": {
      module: "github.com/kubeflow/spark-operator/v2",
      release: tag,
      folder: "config/crd/bases/sparkoperator.k8s.io_",
      files: ["sparkapplications", "scheduledsparkapplications", "sparkconnects"],
    },
  },
};

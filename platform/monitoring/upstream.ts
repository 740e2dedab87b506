import { kubernetesBuild } from "../../internal/toolchain/kubernetes.ts";
import { startsAt } from "../../internal/toolchain/pinned-image.ts";
import { type Upstream, victoriaDockerfile } from "../upstream.ts";

const tag = "v1.153.0";
const releases = ["1.153.0"];
/** It does not follow the default Kubernetes: another tag restarts a pod, and is missing from stored air-gap bundles. */
const kubectl = "1.35.12";
const apps = "github.com/VictoriaMetrics/VictoriaMetrics/app";
const build = {
  module: "victoria-metrics",
  version: "1.151.0",
  packages: { "victoria-metrics": `${apps}/victoria-metrics`, vmalert: `${apps}/vmalert` },
  go: "1.26.6",
  minutes: 0.5,
};

export const upstream: Upstream = {
  images: {
    "victoria-metrics": {
      repository: "docker.io/victoriametrics/victoria-metrics",
      tag,
      dockerfile: victoriaDockerfile("Metrics", "victoria-metrics", releases),
      build,
    },
    vmalert: {
      repository: "docker.io/victoriametrics/vmalert",
      tag,
      dockerfile: {
        ...victoriaDockerfile("Metrics", "vmalert", releases),
        // For the loader. The image is based on Alpine.
        tools: ["sh", "busybox", "awk", "cat", "cp", "mkdir", "mv", "rm", "sleep", "wget"],
      },
      build,
    },
    // It only runs `kubectl proxy`, which works with any version of the API server.
    kubectl: {
      repository: "registry.k8s.io/kubectl",
      tag: `v${kubectl}`,
      dockerfile: {
        releases: ["1.35"],
        source: "kubernetes/kubernetes build/server-image/kubectl/Dockerfile",
        ...startsAt("bin/kubectl"),
      },
      build: { version: kubectl, ...kubernetesBuild(kubectl, ["kubectl"], 0.3) },
    },
    alertmanager: {
      repository: "quay.io/prometheus/alertmanager",
      tag: "v0.35.1",
      dockerfile: {
        releases: ["0.35.1"],
        source: "prometheus/alertmanager Dockerfile",
        ...startsAt("bin/alertmanager"),
        user: "nobody",
      },
      build: {
        module: "alertmanager",
        version: "0.31.1",
        packages: { alertmanager: "github.com/prometheus/alertmanager/cmd/alertmanager" },
        go: "1.25.0",
        minutes: 1,
      },
    },
    "node-exporter": {
      repository: "quay.io/prometheus/node-exporter",
      tag: "v1.13.1",
      dockerfile: {
        releases: ["1.13.1"],
        source: "prometheus/node_exporter Dockerfile",
        ...startsAt("bin/node_exporter"),
        user: "nobody",
      },
      build: {
        module: "node-exporter",
        version: "1.13.1",
        packages: { node_exporter: "github.com/prometheus/node_exporter" },
        go: "1.26.0",
        minutes: 0.3,
      },
    },
    "kube-state-metrics": {
      repository: "registry.k8s.io/kube-state-metrics/kube-state-metrics",
      tag: "v2.21.0",
      dockerfile: {
        releases: ["2.21.0"],
        source: "kubernetes/kube-state-metrics Dockerfile",
        binaries: { "kube-state-metrics": "kube-state-metrics" },
        entrypoint: ["/kube-state-metrics", "--port=8080", "--telemetry-port=8081"],
        user: "nobody",
      },
      build: {
        module: "kube-state-metrics",
        version: "2.19.1",
        packages: { "kube-state-metrics": "k8s.io/kube-state-metrics/v2" },
        go: "1.25.0",
        minutes: 0.5,
      },
    },
  },
};

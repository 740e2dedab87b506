// Prometheus with Kubernetes service discovery. `node prometheus.ts` writes manifests to dist/.
import { Chart } from "cdk8s";
import { App, Config, StatefulService } from "keelson/constructs";

const app = new App();
const chart = new Chart(app, "monitoring", { namespace: "monitoring" });
const settings = new Config(chart, "settings", {
  data: {
    "prometheus.yml": `
global:
  scrape_interval: 30s
scrape_configs:
  - job_name: pods
    kubernetes_sd_configs: [{ role: pod }]
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape]
        regex: "true"
        action: keep
`,
  },
});

new StatefulService(chart, "prometheus", {
  image: "prom/prometheus:v2.53.0",
  user: 65_534,
  port: { http: 9090 },
  args: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"],
  size: { cpu: "500m", memory: "2Gi" },
  files: { "/etc/prometheus/prometheus.yml": settings.value("prometheus.yml") },
  volumes: { data: { path: "/prometheus", size: "50Gi" } },
  rights: [
    {
      verbs: ["get", "list", "watch"],
      resources: ["nodes", "nodes/metrics", "services", "endpoints", "pods", "ingresses.networking.k8s.io"],
      scope: "cluster",
    },
    { verbs: ["get"], urls: ["/metrics"] },
  ],
  health: { ready: "/-/ready", live: "/-/healthy" },
  access: { from: ["namespace"] },
});

app.synth();

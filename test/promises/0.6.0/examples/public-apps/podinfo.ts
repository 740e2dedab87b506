// podinfo with a cache, metrics and autoscaling. `node podinfo.ts` writes manifests to dist/.
import { Chart } from "cdk8s";
import { App, useProfile, WebService } from "keelson/constructs";

const app = new App();
useProfile(app, {
  kubernetes: "1.35",
  monitoring: { namespace: "monitoring", labels: { release: "prometheus" } },
});
const chart = new Chart(app, "podinfo", { namespace: "podinfo" });

const cache = new WebService(chart, "cache", {
  image: "redis:7.2.5",
  user: 999,
  port: { redis: 6379 },
  shared: ["/data"],
  replicas: 1,
  health: { ready: "tcp" },
});

new WebService(chart, "podinfo", {
  image: "ghcr.io/stefanprodan/podinfo:6.7.1",
  user: 100,
  port: 9898,
  ports: { grpc: 9999, "http-metrics": 9797 },
  command: [
    "./podinfo",
    "--port=9898",
    "--port-metrics=9797",
    "--grpc-port=9999",
    "--cache-server=tcp://$(CACHE_HOST):$(CACHE_PORT)",
  ],
  uses: { cache },
  metrics: { port: "http-metrics" },
  autoscale: { min: 2, max: 4, cpu: 99 },
  health: { ready: "/readyz", live: "/healthz" },
  expose: { nodePort: "any" },
});

app.synth();

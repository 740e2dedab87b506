// The guestbook of Kubernetes' tutorial: a page in PHP, and redis with a leader and followers. `node guestbook.ts` writes
// manifests to dist/.
import { Chart } from "cdk8s";
import { App, useDefaults, WebService } from "keelson/constructs";

const app = new App();
const chart = new Chart(app, "guestbook", { namespace: "guestbook" });
useDefaults(chart, { size: { cpu: "100m", memory: "100Mi" } });

// The followers and the frontend find the leader by its Service name.
const redis = { port: { redis: 6379 }, user: 999, shared: ["/data"], health: { ready: "tcp" } } as const;
const leader = new WebService(chart, "redis-leader", {
  ...redis,
  image: "redis:6.0.5",
  replicas: 1,
});
const follower = new WebService(chart, "redis-follower", {
  ...redis,
  image: "gcr.io/google_samples/gb-redis-follower:v2",
  uses: { leader },
});

new WebService(chart, "frontend", {
  image: "us-docker.pkg.dev/google-samples/containers/gke/gb-frontend:v5",
  user: 33,
  port: 80,
  replicas: 3,
  env: { GET_HOSTS_FROM: "dns" },
  uses: { leader, follower },
  shared: ["/var/run/apache2", "/var/lock/apache2"],
  health: { ready: "/" },
  expose: "loadBalancer",
});

app.synth();

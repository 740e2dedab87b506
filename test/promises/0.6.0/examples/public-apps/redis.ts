// Redis with a configuration of its own, a password and its data on a volume. `node redis.ts` writes manifests to dist/.
import { Chart } from "cdk8s";
import { App, Config, Secret, StatefulService } from "keelson/constructs";

const app = new App();
const chart = new Chart(app, "cache", { namespace: "cache" });
const settings = new Config(chart, "settings", {
  data: { "redis.conf": "maxmemory 100mb\nmaxmemory-policy allkeys-lru\nappendonly yes\n" },
});
const credentials = new Secret(chart, "credentials", { data: { password: process.env["REDIS_PASSWORD"] } });

new StatefulService(chart, "redis", {
  image: "redis:7.2.5",
  user: 999,
  port: { redis: 6379 },
  command: ["redis-server", "/etc/redis/redis.conf", "--requirepass", "$(REDIS_PASSWORD)"],
  env: { REDIS_PASSWORD: credentials.value("password") },
  files: { "/etc/redis": settings },
  volumes: { data: { path: "/data", size: "1Gi" } },
  health: { ready: "tcp" },
  access: { from: ["cluster"] },
});

app.synth();

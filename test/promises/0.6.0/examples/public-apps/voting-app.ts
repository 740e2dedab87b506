// The voting app of Docker's samples: two pages, a queue, a worker and a database. `node voting-app.ts` writes manifests to
// dist/.
import { Chart } from "cdk8s";
import { App, allow, Secret, StatefulService, WebService, Worker } from "keelson/constructs";

const app = new App();
const chart = new Chart(app, "vote", { namespace: "vote" });
allow(chart, { code: "image-unpinned", reason: "the samples are published only with the tag latest" });

// The sample's services log in as postgres with this password.
const login = new Secret(chart, "login", {
  data: { password: process.env["POSTGRES_PASSWORD"] ?? "postgres" },
});
const db = new StatefulService(chart, "db", {
  image: "postgres:15-alpine",
  user: 70,
  port: { postgres: 5432 },
  env: { POSTGRES_USER: "postgres", POSTGRES_PASSWORD: login.value("password"), PGDATA: "/data/votes" },
  volumes: { data: { path: "/data", size: "1Gi" } },
  shared: ["/var/run/postgresql"],
  health: { ready: { exec: ["pg_isready", "-U", "postgres"] } },
});
const redis = new WebService(chart, "redis", {
  image: "redis:7.2.5-alpine",
  user: 999,
  port: { redis: 6379 },
  shared: ["/data"],
  replicas: 1,
  health: { ready: "tcp" },
});

const page = { port: 80, user: 1000, health: { ready: "/" } } as const;
new WebService(chart, "vote", {
  ...page,
  image: "dockersamples/examplevotingapp_vote:latest",
  uses: { redis },
  expose: { nodePort: 31_000 },
});
new WebService(chart, "result", {
  ...page,
  image: "dockersamples/examplevotingapp_result:latest",
  uses: { db },
  expose: { nodePort: 31_001 },
});
new Worker(chart, "worker", {
  image: "dockersamples/examplevotingapp_worker:latest",
  user: 1000,
  replicas: 1,
  uses: { db, redis },
});

app.synth();

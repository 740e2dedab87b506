// Two services, a database and a stream job, with an SLO and tracing. Replace the addresses and images with yours.
import { Dashboard, FlinkJob, Postgres, Route, SecretRef, useDefaults, WebService } from "keelson/constructs";
import { BareMetalCluster, Workload } from "keelson/stacks";

const edge = new BareMetalCluster("edge", {
  controlPlane: { hosts: { cp1: { address: "10.0.0.11" } } },
  pools: {
    general: {
      hosts: { w1: { address: "10.0.0.21" }, w2: { address: "10.0.0.22" }, w3: { address: "10.0.0.23" } },
    },
  },
  platform: {
    loadBalancer: { addresses: ["10.0.0.240-10.0.0.250"] },
    gateway: true,
    certificates: true,
    storage: true,
    monitoring: { maxAge: "30d" },
    traces: { sample: 0.1 },
    postgres: true,
  },
  // docs/guides/operators.md shows how to install Flink's operator.
  profile: { flink: { namespace: "flink-operator" } },
});

new Workload("shop", {
  clusters: [edge],
  app: (chart) => {
    useDefaults(chart, { traces: true, health: { ready: "/readyz" } });
    // Create this Secret yourself, with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
    const credentials = new SecretRef("bucket");

    const db = new Postgres(chart, "db", {
      version: 17,
      instances: 3,
      size: "20Gi",
      backup: { to: "s3://acme-backups/shop", credentials },
    });

    // `uses` sets variables such as DB_URL, DB_PASSWORD and API_URL, and opens the NetworkPolicies.
    const api = new WebService(chart, "api", { image: "ghcr.io/acme/api:2.0.0", port: 8080, uses: { db } });
    const web = new WebService(chart, "web", { image: "ghcr.io/acme/web:1.4.2", port: 8080, uses: { api } });

    new FlinkJob(chart, "clicks", {
      image: "ghcr.io/acme/clicks:1.4.2",
      version: "1.20",
      jar: "/app/clicks.jar",
      uses: { db },
      state: { url: "s3://acme-state/clicks", credentials },
    });

    new Route(chart, "front", {
      host: "shop.example.com",
      tls: true,
      to: web,
      slo: { availability: 99.9, latency: { percent: 99, underMs: 300 } },
    });
    new Dashboard(chart, "overview");
  },
});

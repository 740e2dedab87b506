import { readFileSync } from "node:fs";
import { Route, StatefulService, WebService } from "../../../../constructs/index.ts";
import { BareMetalCluster, type BareMetalHost, Workload } from "../../../../stacks/index.ts";

/** What the test writes into the file that TEST_SETTINGS names. */
export interface Settings {
  readonly servers: Readonly<Record<string, BareMetalHost>>;
  readonly workers: Readonly<Record<string, BareMetalHost>>;
  /** The gateway's address. */
  readonly gateway: string;
  /** The release that "shop" reports at `shop.test`. */
  readonly release: number;
  /** Whether "billing" has a release that exits at once. */
  readonly isBillingBroken: boolean;
}

const settings = JSON.parse(readFileSync(process.env["TEST_SETTINGS"] ?? "", "utf8")) as Settings;
const health = { ready: "/readyz" } as const;
const demo = { image: "keelson.dev/demo:1", port: 8080, health } as const;
const podinfo = { image: "ghcr.io/stefanprodan/podinfo:6.9.2", user: 100 } as const;

const edge = new BareMetalCluster("edge", {
  controlPlane: {
    hosts: settings.servers,
    schedulable: true,
    labels: { tier: "server" },
    // By default, a node reports DiskPressure for five more minutes after its disk has room again.
    kubelet: { evictionPressureTransitionPeriod: "10s" },
  },
  pools: { general: { hosts: settings.workers, labels: { tier: "worker" } } },
  platform: { loadBalancer: { addresses: [settings.gateway] }, gateway: true },
  extraImages: ["demo", "podinfo"],
  artifacts: { origin: "build" },
});

new Workload("shop", {
  clusters: [edge],
  app: (chart) => {
    // podinfo stands in for a database, because a request can make one replica unready.
    const db = new StatefulService(chart, "db", {
      ...podinfo,
      port: 9898,
      health,
      replicas: 2,
      volumes: {},
      nodes: { labels: { tier: "server" } },
    });
    const web = new WebService(chart, "web", {
      ...demo,
      env: { VERSION: String(settings.release) },
      uses: { db },
      migrate: { ...podinfo, command: ["./podinfo", "--version"] },
    });
    new Route(chart, "front", { host: "shop.test", to: web });
  },
});

new Workload("billing", {
  clusters: [edge],
  // Only the broken release would use up the default of ten minutes.
  ...(settings.isBillingBroken && { set: { timeoutSeconds: 20 } }),
  app: (chart) => {
    const api = new WebService(chart, "api", {
      ...demo,
      env: { PORT: settings.isBillingBroken ? "none" : "8080" },
      replicas: 1,
      nodes: { labels: { tier: "worker" } },
      allow: [{ code: "single-replica", reason: "the app is meant to fail with its worker" }],
    });
    new Route(chart, "front", { host: "billing.test", to: api });
  },
});

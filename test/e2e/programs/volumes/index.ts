import { readFileSync } from "node:fs";
import {
  SecretRef,
  StatefulService,
  Volume,
  type VolumeRestore,
  WebService,
  Worker,
} from "../../../../constructs/index.ts";
import { BareMetalCluster, type BareMetalClusterArgs, Workload } from "../../../../stacks/index.ts";

/** What the test writes into the file that TEST_SETTINGS names. */
export interface Settings extends BareMetalClusterArgs {
  readonly image: `${string}:${string}`;
  /** Without it, the apps have only their namespaces. */
  readonly bucket?: { readonly endpoint: string; readonly region: string };
  /** A restore of the StatefulService, which the run does not wait for. */
  readonly restore?: VolumeRestore;
}

const { image, bucket, restore, ...args } = JSON.parse(
  readFileSync(process.env["TEST_SETTINGS"] ?? "", "utf8"),
) as Settings;
const cluster = new BareMetalCluster("edge", args);
const clusters = [cluster];

// The test creates this Secret in the cluster, so only the etcd snapshot has the repositories' password.
const secret = new SecretRef("backups");
const backup =
  bucket &&
  ({
    ...bucket,
    to: "s3://backups/volumes",
    credentials: secret,
    password: secret.value("RESTIC_PASSWORD"),
    schedule: "@yearly",
    resources: { cpu: "10m", memory: "512Mi" },
  } as const);
const server = {
  image,
  user: "1000:2000",
  command: ["busybox", "httpd", "-f", "-p", "8080", "-h", "/data"],
  size: { cpu: "10m", memory: "64Mi" },
  shutdownSeconds: 0,
  access: { to: [] },
} as const;
const listening = { port: 8080, health: { ready: "tcp" } } as const;

new Workload("shop", {
  clusters,
  engine: "objects",
  namespace: { name: "shop", podSecurity: "restricted" },
  app: (chart) => {
    if (backup === undefined) return;
    const volume = new Volume(chart, "uploads", {
      size: "5Gi",
      backup: { ...backup, user: server.user },
      restore: "whenEmpty",
    });
    const volumes = { uploads: { path: "/data", volume } } as const;
    new WebService(chart, "web", {
      ...server,
      ...listening,
      replicas: 2,
      expose: { nodePort: 30080 },
      volumes,
    });
  },
});

new Workload("ledger", {
  clusters,
  engine: "set",
  wait: restore === undefined,
  namespace: { name: "ledger", podSecurity: "restricted" },
  app: (chart) => {
    if (backup === undefined) return;
    const dump = { command: ["sh", "-c", 'wget -O /data/dump "http://$BACKUP_HOST:8080/live"'] };
    new StatefulService(chart, "db", {
      ...server,
      ...listening,
      replicas: 2,
      volumes: { data: { path: "/data", size: "1Gi", subPath: "db" } },
      backup: { ...backup, dump, exclude: ["db/live"] },
      restore: restore ?? "whenEmpty",
    });
  },
});

new Workload("legacy", {
  clusters,
  engine: "set",
  namespace: { name: "legacy", podSecurity: "baseline" },
  app: (chart) => {
    if (backup === undefined) return;
    const volume = new Volume(chart, "homes", {
      size: "1Gi",
      backup: { ...backup, user: "root" },
      restore: "whenEmpty",
    });
    new Worker(chart, "reader", {
      ...server,
      replicas: 1,
      volumes: { homes: { path: "/data", volume, readOnly: true } },
    });
  },
});

export const kubeconfig = cluster.kubeconfig;

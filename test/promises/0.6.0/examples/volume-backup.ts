// A Valkey server whose data survives the loss of its volume. Every hour it is dumped and copied to a bucket, and a new,
// empty volume gets the latest backup. `node main.ts` writes manifests to dist/. Before you apply them, change the bucket
// and create the Secret "backups" with the keys AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and RESTIC_PASSWORD.
import { Chart } from "cdk8s";
import { App, RawObject, SecretRef, StatefulService } from "keelson/constructs";

const app = new App();
const chart = new Chart(app, "sessions", { namespace: "sessions" });
new RawObject(chart, "namespace", {
  apiVersion: "v1",
  kind: "Namespace",
  metadata: { name: "sessions", labels: { "pod-security.kubernetes.io/enforce": "restricted" } },
});

const image = "docker.io/valkey/valkey:8.1.3";
const user = "999:999";
const secret = new SecretRef("backups");

new StatefulService(chart, "store", {
  image,
  user,
  port: 6379,
  health: { ready: "tcp" },
  access: { from: ["namespace"] },
  volumes: { data: { path: "/data", size: "5Gi" } },
  backup: {
    to: "s3://acme-backups/sessions",
    credentials: secret,
    password: secret.value("RESTIC_PASSWORD"),
    schedule: "@hourly",
    keep: 24,
    dump: { command: ["valkey-cli", "-h", "$(BACKUP_HOST)", "--rdb", "/data/backup.rdb"] },
    exclude: ["dump.rdb", "temp-*"],
  },
  restore: "whenEmpty",
  // A restored volume has only the dump, which becomes the server's file.
  init: {
    load: {
      image,
      user,
      command: ["sh", "-c", "cd /data; [ -e dump.rdb ] || [ ! -e backup.rdb ] || cp backup.rdb dump.rdb"],
      mounts: { "/data": "data" },
    },
  },
});

app.synth();

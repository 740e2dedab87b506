// Settings of the user's own that a new default can collide with. No page of this version showed them.
import { App, Chart } from "cdk8s";
import { Job, Postgres, RawObject, SecretRef, Tenant, useProfile, Worker } from "keelson/constructs";

const app = new App();
useProfile(app, { kubernetes: "1.35", postgres: { namespace: "cnpg-system", backups: true } });
const image = "ghcr.io/acme/video:1.4.2";

const video = new Chart(app, "video", { namespace: "video" });
new Tenant(video, "video", {});
new RawObject(video, "settings", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" }, data: { TMPDIR: "/data" } });
const patch = { container: { envFrom: [{ configMapRef: { name: "settings" } }] } };
new Worker(video, "patched", { image, patch });
new Worker(video, "unknown-keys", { image, envFrom: [new SecretRef("settings")], migrate: { command: ["migrate"] } });
new Worker(video, "known-keys", { image, envFrom: [new SecretRef("settings", { keys: ["TOKEN"] })] });
new Job(video, "import", { image, patch });

const full = new Chart(app, "full", { namespace: "full" });
new Tenant(full, "full", { quota: { memory: "3Gi" } });
new Postgres(full, "db", { version: 17, size: "20Gi", backup: { to: "s3://backups/shop", credentials: new SecretRef("s3") } });

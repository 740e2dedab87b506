import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { controlPlaneAlerts } from "../../../platform/monitoring/alerts.ts";
import { AlertReplay } from "../../support/platform/alert-replay.ts";

const [hour, day] = [3600, 86_400];

const certificate = (labels: string, expires: number): string =>
  `keelson_certificate_expiry_seconds{${labels}} ${String(expires)}\n`;
const hostedBackup = (node: string, taken: number, failed = 0): string =>
  Object.entries({ taken_seconds: taken, every_seconds: 6 * hour, failed })
    .map(
      ([name, value]) => `keelson_hosted_backup_${name}{node="${node}",hosted_in="red"} ${String(value)}\n`,
    )
    .join("");

/** The metrics have the form that renewal-script.test.ts and hosted-metrics.test.ts check. */
const cases: Readonly<
  Record<string, readonly [metrics: (now: number) => string, firing: readonly string[]]>
> = {
  "stay quiet while certificates and backups are fresh": [
    (now) => certificate('node="cp1",path="a"', now + 31 * day) + hostedBackup("cp1", now - 11 * hour),
    [],
  ],
  "report one expiring certificate among those of a node": [
    (now) =>
      certificate('node="w1",path="a"', now + 300 * day) + certificate('node="w1",path="b"', now + 29 * day),
    ["ClusterCertificateExpiring"],
  ],
  "report a hosted cluster's expiring certificate": [
    (now) => certificate('node="cp1",hosted_in="red",path="a"', now + day),
    ["ClusterCertificateExpiring"],
  ],
  "report two missed snapshots of a hosted cluster": [
    (now) => hostedBackup("cp1", now - 13 * hour),
    ["HostedBackupOld"],
  ],
  "report a failed one": [(now) => hostedBackup("cp1", now - hour, 1), ["HostedBackupOld"]],
  "ignore a host that reports an old record": [
    (now) => hostedBackup("cp1", now - 3 * day) + hostedBackup("cp2", now - hour),
    [],
  ],
};

describe("the alerts about certificates and hosted clusters' backups, in VictoriaMetrics", () => {
  let folder = "";
  const replay = new AlertReplay();
  after(() => rm(folder, { recursive: true, force: true }));

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-alerts-"));
    await replay.start(folder);
  });

  for (const [index, [title, [metrics, firing]]] of Object.entries(cases).entries()) {
    it(title, async () => {
      // Each case has a day of its own.
      const now = (Math.floor(Date.now() / 1000 / day) - index - 1) * day;
      for (let time = now - hour; time <= now; time += 300) await replay.store(metrics(now), time);

      assert.deepEqual(await replay.firing(controlPlaneAlerts(2 ** 31), now), firing);
    });
  }
});

import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SecretRef, Volume } from "../../../constructs/index.ts";
import { render } from "../../../constructs/testing/index.ts";
import { listAt } from "../../../constructs/values/manifest-fields.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { binaryOf, freeAddress, Processes } from "../../support/platform/monitoring-binaries.ts";
import { promql } from "../../support/platform/prometheus-api.ts";

/** How many hours ago a CronJob was created, last scheduled and last succeeded, and how many Jobs it runs. */
interface History {
  readonly created: number;
  readonly scheduled?: number;
  readonly succeeded?: number;
  readonly active?: number;
}

const [failed, old] = ["VolumeBackupFailed", "VolumeBackupOld"];
const cases: Readonly<Record<string, readonly [History, readonly string[]]>> = {
  new: [{ created: 1 }, []],
  healthy: [{ created: 900, scheduled: 9, succeeded: 8 }, []],
  running: [{ created: 900, scheduled: 1, succeeded: 24, active: 1 }, []],
  failed: [{ created: 900, scheduled: 1, succeeded: 24 }, [failed]],
  "first-run-failed": [{ created: 5, scheduled: 1 }, [failed]],
  pending: [{ created: 900, scheduled: 1, succeeded: 50, active: 1 }, [old]],
  suspended: [{ created: 900, scheduled: 51, succeeded: 50 }, [old]],
  "never-scheduled": [{ created: 50 }, [old]],
};

describe("the alerts of a daily volume backup, evaluated by VictoriaMetrics", function () {
  this.timeout(1_800_000);
  const processes = new Processes();
  const now = Math.floor(Date.now() / 1000) - 120;
  let folder = "";
  let url = "";

  /** The series of kube-state-metrics (internal/store/cronjob.go), which has none for an unset time. */
  function seriesOf(name: string, { created, scheduled, succeeded, active = 0 }: History): readonly string[] {
    const times = { created, status_last_schedule_time: scheduled, status_last_successful_time: succeeded };
    const known = Object.entries(times).flatMap(([metric, hours]) =>
      hours === undefined ? [] : [[metric, now - hours * 3600] as const],
    );
    return [...known, ["status_active", active] as const].map(
      ([metric, value]) =>
        `kube_cronjob_${metric}{namespace="test",cronjob="${name}-backup"} ${value} ${now * 1000}\n`,
    );
  }

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), "keelson-alerts-"));
    const address = await freeAddress();
    url = `http://${address}`;
    const flags = [`-storageDataPath=${folder}`, `-httpListenAddr=${address}`, "-search.disableCache"];
    processes.start("database", [await binaryOf("victoria-metrics"), ...flags]);
    await eventually(async () => void (await promql(url, "up")));
    const body = Object.entries(cases)
      .flatMap(([name, [history]]) => seriesOf(name, history))
      .join("");
    assert.ok((await fetch(`${url}/api/v1/import/prometheus`, { method: "POST", body })).ok);
    await eventually(async () => {
      await fetch(`${url}/internal/force_flush`);
      assert.equal((await promql(url, "kube_cronjob_created")).length, Object.keys(cases).length);
    });
  });

  after(async () => {
    await rm(folder, { recursive: true, force: true });
  });

  for (const [name, [, expected]] of Object.entries(cases)) {
    it(`raises ${expected.join() || "nothing"} for the CronJob "${name}"`, async () => {
      const secret = new SecretRef("backups");
      const backup = {
        to: "s3://backups",
        credentials: secret,
        password: secret.value("password"),
        user: 1000,
      } as const;
      const profile = { kubernetes: "1.35", monitoring: { namespace: "monitoring", labels: {} } } as const;
      const app = render((chart) => new Volume(chart, name, { size: "1Gi", backup }), { profile });

      const firing: unknown[] = [];
      for (const { alert, expr } of listAt(listAt(app.get("PrometheusRule"), "spec", "groups")[0], "rules")) {
        if ((await promql(url, String(expr))).length > 0) firing.push(alert);
      }

      assert.deepEqual(firing, expected);
    });
  }
});

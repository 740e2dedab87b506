import assert from "node:assert/strict";
import { text } from "../../../internal/kube/model/fields.ts";
import { localMachines } from "../../../internal/machines/index.ts";
import { SshPool } from "../../../internal/ssh/pool.ts";
import { succeed } from "../../support/harness/command.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";
import { describeLong } from "../../support/harness/long.ts";
import { PodLab } from "../../support/apps/pod-lab.ts";
import { patroniImage, resolvePatroniImage } from "../../tools/patroni-image.ts";

interface Acknowledged {
  readonly row: string;
  readonly seconds: number;
  /** The IP address of the primary's pod. */
  readonly server: string;
}

describeLong("The Patroni example, when the primary's machine loses power", () => {
  const lab = new PodLab("patroni", "test");
  const up = ["up", "--yes"];
  const inShop = async (...args: readonly string[]): Promise<string> =>
    succeed(await lab.kubectl("--namespace=shop", ...args)).stdout.trim();
  const query = (pod: string, sql: string): Promise<string> =>
    inShop("exec", pod, "--", "psql", "--host=/tmp", "--dbname=app", "-At", "--command", sql);
  let lost = { pod: "", address: "", machine: "" };

  before(async function () {
    this.timeout(1_800_000);
    const archive = await resolvePatroniImage();
    succeed(await lab.pulumi(up));
    await lab.connect();
    const pool = new SshPool();
    try {
      for (const name of await localMachines().list(lab.fleet)) {
        const found = await localMachines().inspect(name);
        assert.ok(found);
        const runner = pool.get(name, found.machine);
        await runner.upload(archive.path, "/var/tmp/patroni.tar", { sha256: archive.sha256 });
        await runner.run("ctr -n k8s.io images import --local /var/tmp/patroni.tar");
      }
    } finally {
      await pool.close();
    }
  });

  async function acknowledged(): Promise<readonly Acknowledged[]> {
    const log = await inShop("logs", "deployment/writer");
    return [...log.matchAll(/^ack (\d+) ([\d.]+) (\S+)$/gmu)].map(([, row = "", seconds, server = ""]) => ({
      row,
      seconds: Number(seconds),
      server,
    }));
  }

  async function leader(): Promise<string> {
    return await inShop("get", "endpoints", "db", "--output=jsonpath={.metadata.annotations.leader}");
  }

  async function assertReplicas(expected: readonly string[]): Promise<void> {
    const sql = "SELECT sync_state FROM pg_stat_replication WHERE state = 'streaming' ORDER BY 1";
    assert.deepEqual((await query(await leader(), sql)).split("\n"), expected);
  }

  async function assertNoRowIsLost(pod: string, rows: readonly Acknowledged[]): Promise<void> {
    const stored = new Set((await query(pod, "SELECT id FROM written")).split("\n"));
    assert.deepEqual(
      rows.filter(({ row }) => !stored.has(row)),
      [],
    );
  }

  it("starts a primary and two replicas, and takes writes from a client that uses the database", async () => {
    succeed(await lab.pulumi(up, { env: { TEST_IMAGE: patroniImage } }));

    await eventually(async () => {
      await assertReplicas(["async", "sync"]);
      assert.ok((await acknowledged()).length >= 100);
    });
  });

  it("resumes the writes on another machine, and has every acknowledged row", async () => {
    const pod = await leader();
    const [primary] = await lab.list("pods", "--namespace=shop", `--field-selector=metadata.name=${pod}`);
    const node = text(primary, "spec.nodeName");
    const machine = (await localMachines().list(lab.fleet)).find((name) => name.endsWith(`-${node}`));
    assert.ok(machine, `node "${node}" has no machine`);
    lost = { pod, address: text(primary, "status.podIP"), machine };
    assert.equal((await acknowledged()).at(-1)?.server, lost.address);

    await localMachines().powerOff(machine);

    let rows: readonly Acknowledged[] = [];
    await eventually(async () => {
      rows = await acknowledged();
      assert.ok(rows.slice(-100).every(({ server }) => server !== lost.address));
    });
    const last = rows.findLastIndex(({ server }) => server === lost.address);
    const pause = (rows[last + 1]?.seconds ?? 0) - (rows[last]?.seconds ?? 0);
    console.log(`Writes resumed after ${pause.toFixed(1)} s. ${last + 1} rows had been acknowledged before.`);
    assert.notEqual(await leader(), pod);
    await assertNoRowIsLost(await leader(), rows);
  });

  it("takes the former primary back as a replica when the power returns", async () => {
    assert.notEqual(lost.machine, "", "no machine was powered off");

    await localMachines().start(lost.machine);

    const rows = await acknowledged();
    await eventually(async () => {
      await assertReplicas(["async", "sync"]);
      await assertNoRowIsLost(lost.pod, rows);
    }, 180);
    assert.equal(await query(lost.pod, "SELECT pg_is_in_recovery()"), "t");
  });
});

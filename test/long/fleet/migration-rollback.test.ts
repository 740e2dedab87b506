import assert from "node:assert/strict";
import { AlembicShop } from "../../support/apps/alembic-shop.ts";
import { FakePrometheus } from "../../support/fleet/fake-prometheus.ts";
import { FleetStack } from "../../support/fleet/fleet-stack.ts";
import { type CommandResult, succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { ControlledCluster } from "../../support/kube/controlled-cluster.ts";
import { eventually } from "../../support/platform/gateway-requests.ts";

describeLong("keelson fleet up, with real PostgreSQL, Alembic and controllers", () => {
  const migrate = ["alembic", "upgrade", "head"] as const;
  let shop: AlembicShop;
  let cluster: ControlledCluster;
  let prometheus: FakePrometheus;
  let fleet: FleetStack;
  let errors = 0;

  before(async function () {
    this.timeout(1_800_000);
    shop = await AlembicShop.start();
    prometheus = await FakePrometheus.start();
    prometheus.value = () => errors;
    cluster = await ControlledCluster.start();
    cluster.statusOf = (pod) => Promise.resolve(shop.stateOf(pod));
    cluster.onPods = async (pods) => {
      await shop.stopPodsExcept(pods);
      errors += (await shop.answers()).filter((answer) => answer.endsWith("error")).length;
    };
    fleet = await FleetStack.on("migration", { edge: cluster.server.kubeconfig });
  });

  after(async () => {
    prometheus.stop();
    try {
      await cluster.stop();
    } finally {
      await shop.stop();
      await fleet.close();
    }
  });

  function release(version: string): Promise<CommandResult> {
    const probe = { url: prometheus.url, query: "errors_total", max: 0, intervalSeconds: 1, failureLimit: 1 };
    return fleet.fleet(["up"], {
      image: `ghcr.io/acme/shop:${version}`,
      version,
      ownNamespace: true,
      isOneWave: true,
      rules: { prometheus: [probe], soakSeconds: 3, deadlineSeconds: 300 },
      commands: { command: ["python", "server.py"], migrate: { command: migrate, retries: 0 } },
    });
  }

  it("rolls back a release that migrates and then fails its gate, and the old version answers", async () => {
    succeed(await release("1"));
    assert.deepEqual(await shop.answers(), ["version 1: tea"]);

    const { exitCode, output } = await release("2");

    assert.equal(exitCode, 3, output);
    assert.match(output, /edge: failed: .*Prometheus returned/u);
    await eventually(async () => {
      assert.deepEqual(await shop.answers(), ["version 1: tea"]);
    });
    assert.equal(await shop.sql("SELECT version_num FROM alembic_version"), "prices");
    // This is why a rollback must not migrate.
    await assert.rejects(shop.run("1", ...migrate), {
      stdout: /Can't locate revision identified by 'prices'/u,
    });
  });
});

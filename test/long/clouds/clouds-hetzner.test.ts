import assert from "node:assert/strict";
import { succeed } from "../../support/harness/command.ts";
import { appAnswers, watchApp } from "../../support/clouds/cloud-cluster.ts";
import { CloudMachines } from "../../support/clouds/cloud-machines.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { HetznerApi } from "../../support/clouds/hetzner-api.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

describeLong("a cluster on servers of Hetzner Cloud", function () {
  const machines = new CloudMachines("hetzner");
  let api: HetznerApi;
  let stack: CloudStack;
  let balancer: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    api = await HetznerApi.start(machines);
    stack = await CloudStack.open("test/e2e/programs/cloud-hetzner", api.env);
    // The range of this computer's addresses on the machines' networks.
    await stack.set({ sshFrom: "10.128.0.0/10" });
  });

  after(async () => {
    await stack.forget();
    await api.stop();
  });

  it("is created by one command, with an app that responds at a load balancer", async () => {
    await stack.up();

    balancer = (await stack.output<{ general: string }>("loadBalancers")).general;
    await appAnswers(balancer, 80);
    assert.deepEqual(await nodes(), ["cp1 Ready", "general-1 Ready"]);
  });

  it("has nothing to do the next time", async () => {
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("does not expose the API server", async () => {
    const { address } = api.server("edge-cp1");
    await assert.rejects(fetch(`https://${address}:6443/`, { signal: AbortSignal.timeout(2000) }), {
      name: "TimeoutError",
    });
  });

  it("names sshFrom when it locks this computer out, and changes a label in the run that corrects it", async () => {
    await stack.up("--config", "sshFrom=203.0.113.7/32");
    const { exitCode, output } = await stack.pulumi("up", "--yes");
    assert.notEqual(exitCode, 0, output);
    assert.match(output, /check that sshFrom includes/);

    succeed(await stack.pulumi("up", "--yes", "--config", "sshFrom=10.128.0.0/10", "--config", "tier=web"));

    assert.deepEqual(await nodes("--selector tier=web"), ["general-1 Ready"]);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("scales to three workers, then to two of another size, while the app keeps responding", async () => {
    await stack.set({ workers: 3 });
    await stack.up();
    assert.deepEqual(await nodes(), ["cp1 Ready", "general-1 Ready", "general-2 Ready", "general-3 Ready"]);
    const { id } = api.server("edge-general-1");
    const watched = watchApp(balancer);
    await watched.answered;

    await stack.set({ workers: 2, size: "cx33" });
    await stack.up().finally(() => void watched.end());

    assert.notEqual(api.server("edge-general-1").id, id);
    const { asked, failures } = await watched.end();
    console.log(`      ${failures.length} of ${asked} requests failed`);
    assert.deepEqual(failures, []);
    // Hetzner needs two successful health checks, three seconds apart, before it uses a new target.
    assert.deepEqual(
      api.targetAges.map((ms) => ms > 6000),
      [true, true, true],
    );
    assert.deepEqual(await nodes(), ["cp1 Ready", "general-1 Ready", "general-2 Ready"]);
    assert.equal(api.list().filter((name) => name.startsWith("servers/")).length, 3);
  });

  it("recreates a machine that the cloud has lost", async () => {
    const { id } = api.server("edge-general-1");
    await api.lose("edge-general-1");

    await stack.up("--refresh");

    await appAnswers(balancer, 80);
    assert.notEqual(api.server("edge-general-1").id, id);
    assert.deepEqual(await nodes(), ["cp1 Ready", "general-1 Ready", "general-2 Ready"]);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("leaves nothing behind that costs money", async () => {
    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual(api.list(), []);
  });

  async function nodes(flags = ""): Promise<readonly string[]> {
    const command = `kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes --no-headers ${flags}`;
    const lines = (await machines.run(String(api.server("edge-cp1").id), command)).trim().split("\n");
    return lines.map((line) =>
      line
        .replace(/-[\da-f]{5} /, " ")
        .split(/\s+/)
        .slice(0, 2)
        .join(" "),
    );
  }
});

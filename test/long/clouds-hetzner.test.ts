import assert from "node:assert/strict";
import { succeed } from "../support/command.ts";
import { appAnswers, watchApp } from "../support/clouds/cloud-cluster.ts";
import { CloudMachines } from "../support/clouds/cloud-machines.ts";
import { CloudStack } from "../support/clouds/cloud-stack.ts";
import { HetznerApi } from "../support/clouds/hetzner-api.ts";
import { describeLong } from "../support/long.ts";
import { skipWithoutLocalMachines } from "../support/skip.ts";

describeLong("a cluster on servers of Hetzner Cloud", function () {
  const machines = new CloudMachines("hetzner");
  let api: HetznerApi;
  let stack: CloudStack;
  let balancer: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    api = await HetznerApi.start(machines);
    stack = await CloudStack.openExample("hetzner", { HCLOUD_ENDPOINT: api.endpoint });
    // Where this computer stands on the networks of its machines.
    await stack.set({ sshFrom: "10.128.0.0/10" });
  });

  after(async () => {
    await stack.forget();
    await api.stop();
  });

  it("comes up with an app that answers at a load balancer, by one command", async () => {
    await stack.up();

    balancer = (await stack.output<{ general: string }>("loadBalancers")).general;
    await appAnswers(balancer, 80);
    assert.deepEqual(await nodes(), ["cp1 Ready", "general-1 Ready"]);
  });

  it("has nothing to do the next time", async () => {
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("lets in nobody to the API", async () => {
    const { address } = api.server("edge-cp1");
    await assert.rejects(fetch(`https://${address}:6443/`, { signal: AbortSignal.timeout(2000) }), {
      name: "TimeoutError",
    });
  });

  it("grows to three workers, and to two of another size while the app goes on answering", async () => {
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
    // Hetzner would want two good checks, three seconds apart, of the new ones.
    assert.deepEqual(
      api.targetAges.map((ms) => ms > 6000),
      [true, true, true],
    );
    assert.deepEqual(await nodes(), ["cp1 Ready", "general-1 Ready", "general-2 Ready"]);
    assert.equal(api.list().filter((name) => name.startsWith("servers/")).length, 3);
  });

  it("makes a machine anew that the cloud has lost", async () => {
    const { id } = api.server("edge-general-1");
    await api.lose("edge-general-1");

    await stack.up("--refresh");

    await appAnswers(balancer, 80);
    assert.notEqual(api.server("edge-general-1").id, id);
    assert.deepEqual(await nodes(), ["cp1 Ready", "general-1 Ready", "general-2 Ready"]);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("leaves nothing behind that costs money", async () => {
    succeed(await stack.pulumi("destroy", "--yes", "--skip-preview"));

    assert.deepEqual(api.list(), []);
  });

  async function nodes(): Promise<readonly string[]> {
    const command = "kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes --no-headers";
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

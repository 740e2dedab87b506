import assert from "node:assert/strict";
import { watchApp } from "../../support/clouds/cloud-cluster.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { HetznerApi } from "../../support/clouds/hetzner-api.ts";
import { LoopbackMachines } from "../../support/clouds/loopback-machines.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { SimulatedNodes } from "../../support/simulated-nodes/nodes.ts";
import { skipBecause } from "../../support/harness/skip.ts";
import type { Watch } from "../../support/apps/watch.ts";

describeLong("a pool with maxSurge, with the real Pulumi engine and simulated nodes", () => {
  let api: HetznerApi;
  let nodes: SimulatedNodes;
  let stack: CloudStack;
  let watched: Watch | undefined;

  before(async function () {
    if (process.getuid?.() !== 0) skipBecause(this, "needs root, for port 22 of the loopback");
    api = await HetznerApi.start(new LoopbackMachines());
    nodes = new SimulatedNodes((host) => api.server(`edge-${host}`).address);
    stack = await CloudStack.open("test/e2e/programs/cloud-surge", { ...api.env, ...(await nodes.start()) });
    // Without maxSurge, so that the replacement cannot rely on anything that it put into the state.
    await stack.up();
    const { general } = await stack.output<{ general: string }>("loadBalancers");
    watched = watchApp(`${general}:8080`);
    await watched.answered;
    api.quota = 5;
  });

  after(async () => {
    await watched?.end();
    nodes.stop();
    await api.stop();
    await stack.forget();
  });

  it("is replaced node by node in one run, with one spare machine", async () => {
    nodes.events.length = 0;

    succeed(await stack.pulumi("up", "--yes", "--config", "maxSurge=1", "--config", "size=cx33"));

    assert.deepEqual(steps(), ["join 1", "leave 1", "join 2", "leave 2", "join 3", "leave 3"]);
    assert.deepEqual(sizes(), ["cx33", "cx33", "cx33"]);
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("keeps three nodes when a drain fails, or the cloud has no capacity, and then resumes", async () => {
    nodes.events.length = 0;
    nodes.onEvent = (event, host) => {
      if (event === "leave" && host.startsWith("general-1")) throw new Error("a pod cannot be evicted");
    };
    assert.match(
      (await up("--config", "maxSurge=1", "--config", "size=cx43")).output,
      /a pod cannot be evicted/,
    );
    assert.equal(nodes.names.length, 4);

    // As `keelson fleet up` does. It must not rename the old machine.
    await stack.up("--target", "**:AppliedSet::**");

    nodes.onEvent = (event, host) => {
      if (event === "leave" && host.startsWith("general-2")) api.isFull = true;
    };
    assert.match((await up()).output, /resource_unavailable/);
    assert.equal(nodes.names.length, 3);

    api.isFull = false;
    await stack.up();

    assert.deepEqual(steps(), ["join 1", "leave 1", "join 2", "leave 2", "join 3", "leave 3"]);
    assert.deepEqual(sizes(), ["cx43", "cx43", "cx43"]);
    const { output } = succeed(await stack.pulumi("preview", "--expect-no-changes"));
    assert.doesNotMatch(output, /stops responding/);
  });

  it("has answered every request meanwhile", async () => {
    const { asked, failures } = await watched!.end();

    console.log(`      ${failures.length} of ${asked} requests failed`);
    assert.deepEqual(failures, []);
  });

  it("warns that another name would cost its address", async () => {
    const { general } = await stack.output<{ general: string }>("loadBalancers");

    const renamed = succeed(await stack.pulumi("preview", "--config", "pool=web"));

    assert.ok(renamed.output.includes(`pool "general", and its address ${general} stops`), renamed.output);
  });

  it("leaves nothing behind that costs money", async () => {
    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual(api.list(), []);
  });

  function up(...args: readonly string[]): ReturnType<CloudStack["pulumi"]> {
    return stack.pulumi("up", "--yes", ...args);
  }

  function steps(): readonly string[] {
    return nodes.events.map((event) => event.replace(/general-(\d)-.*/, "$1"));
  }

  function sizes(): readonly string[] {
    const servers = api.list().filter((name) => name.startsWith("servers/edge-general-"));
    return servers.map((name) => api.server(name.slice("servers/".length)).size);
  }
});

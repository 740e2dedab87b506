import assert from "node:assert/strict";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { HetznerApi } from "../../support/clouds/hetzner-api.ts";
import { LoopbackMachines } from "../../support/clouds/loopback-machines.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { SimulatedNodes } from "../../support/simulated-nodes/nodes.ts";
import { skipBecause } from "../../support/harness/skip.ts";

describeLong("machines behind a bastion, with the real Pulumi engine and simulated nodes", () => {
  const cidr = "172.20.0.0/16";
  let api: HetznerApi;
  let nodes: SimulatedNodes;
  let stack: CloudStack;

  before(async function () {
    if (process.getuid?.() !== 0) skipBecause(this, "needs root, for port 22 of the loopback");
    api = await HetznerApi.start(new LoopbackMachines());
    nodes = new SimulatedNodes((host) => api.server(`edge-${host}`).address);
    stack = await CloudStack.open("test/e2e/programs/cloud-bastion", {
      ...api.env,
      ...(await nodes.start()),
    });
  });

  after(async () => {
    nodes.stop();
    await api.stop();
    await stack.forget();
  });

  it("name the fix for a wrong token, without a stack trace", async () => {
    api.isAuthorized = false;

    const { output } = await stack.pulumi("preview", "--config", `cidr=${cidr}`);

    api.isAuthorized = true;
    assert.match(output, /Cannot look up the servers of cluster "edge": unable to auth.*\s+Set HCLOUD_TOKEN/);
    assert.doesNotMatch(output, /unhandled|^\s+at /im);
  });

  it("are refused a range that their existing network does not have", async () => {
    const { id } = api.addNetwork({ name: "company", range: "10.50.0.0/16" });
    const preview = (range: string) =>
      stack.pulumi("preview", "--config", `cidr=${range}`, "--config", `network=${id}`);

    assert.match((await preview("10.60.0.0/16")).output, /Set network\.cidr to "10\.50\.0\.0\/16"/);
    succeed(await preview("10.50.0.0/16"));
    succeed(await stack.pulumi("config", "rm", "network"));
  });

  it("are previewed and boot without public addresses, and then have no changes", async () => {
    succeed(await stack.pulumi("up", "--yes", "--config", `cidr=${cidr}`));

    const servers = ["bastion", "cp1", "general-1"].map((name) => api.server(`edge-${name}`));
    assert.deepEqual(
      servers.map(({ isPublic }) => isPublic),
      [true, false, false],
    );
    for (const { privateAddress } of servers) assert.ok(privateAddress.startsWith(cidr.slice(0, 7)));
    succeed(await stack.pulumi("preview", "--expect-no-changes"));
  });

  it("are reached by keelson ssh", async () => {
    assert.match(succeed(await stack.keelson("ssh", "cp1", "echo", "inside")).stdout, /^inside$/m);
  });

  it("get a new bastion if the cloud has lost it", async () => {
    const { id } = api.server("edge-cp1");
    await api.lose("edge-bastion");

    await stack.up("--refresh");

    assert.equal(api.server("edge-cp1").id, id);
    succeed(await stack.keelson("ssh", "cp1", "true"));
  });

  it("keep their network", async () => {
    const { output } = await stack.pulumi("preview", "--config", `cidr=${cidr.replace("/16", "/17")}`);

    assert.match(output, /Cannot change the network of cluster "edge"/);
  });

  it("leave nothing behind that costs money", async () => {
    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual(api.list(), []);
  });
});

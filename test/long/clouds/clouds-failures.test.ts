import assert from "node:assert/strict";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { LoopbackMachines } from "../../support/clouds/loopback-machines.ts";
import { OpenstackApi } from "../../support/clouds/openstack-api.ts";
import { openstackPlugin } from "../../support/clouds/openstack-plugin.ts";
import { runCommand, succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { killTree } from "../../support/harness/process-tree.ts";
import { skipBecause } from "../../support/harness/skip.ts";

describeLong("OpenStack machines when the cloud fails, with the real Pulumi plugin", () => {
  let api: OpenstackApi;
  let stack: CloudStack;
  const servers = (): number => api.list().filter((name) => name.startsWith("servers/")).length;
  const failedUp = async (): Promise<string> => {
    const { exitCode, output } = await stack.pulumi("up", "--yes");
    assert.notEqual(exitCode, 0, output);
    return output;
  };

  before(async function () {
    if (process.getuid?.() !== 0) skipBecause(this, "needs root, for port 22 of the loopback");
    api = await OpenstackApi.start(new LoopbackMachines());
    stack = await CloudStack.open("test/e2e/programs/cloud-machines", {
      ...api.env,
      PATH: await openstackPlugin(),
    });
    await stack.set({ cloud: "openstack", size: "m1.medium", count: 2, range: "output" });
  });

  after(async () => {
    await api.stop();
    await stack.forget();
  });

  it("report an exhausted quota, and are created by the same command once it is raised", async () => {
    api.quota = 1;
    assert.match(await failedUp(), /Quota exceeded for instances/);

    api.quota = Infinity;
    await stack.up();

    assert.equal(servers(), 2);
    const { output } = succeed(await stack.pulumi("preview", "--refresh", "--diff", "--expect-no-changes"));
    assert.match(output, /general: 2 × m1.medium, 73.00 per month/);
  });

  // Older states name the rule for a detected range like the rule for an Output.
  it("keep their firewall rule when its range is first detected and then hard-coded", async () => {
    for (const range of ["promise", "text"])
      await stack.up("--config", `range=${range}`, "--expect-no-changes");
  });

  it("report a lack of capacity, with the command that fixes it", async () => {
    api.isFull = true;
    await stack.set({ count: 3 });
    await failedUp();
    const { output } = await stack.keelson("doctor", "--timeout", "300");
    api.isFull = false;
    const [, urn] = /lacks capacity.*--replace '(.+)'/.exec(output) ?? [];
    assert.ok(urn, output);

    await stack.up("--replace", urn);

    assert.equal(servers(), 3);
  });

  it("are reported by keelson doctor if a run is killed before the cloud responds", async () => {
    await stack.set({ count: 4 });
    await stack.disturbedUp({
      isDue: () => true,
      act({ pid }) {
        api.beforeAnswer = () => Promise.resolve(void killTree(pid!));
      },
    });
    api.beforeAnswer = undefined;

    const { exitCode, output } = await stack.keelson("doctor", "--timeout", "300");

    assert.match(output, /Instance edge-general-4-.*an update started to create the resource/);
    assert.equal(exitCode, 2);
    // The OpenStack CLI is not part of the toolchain.
    if (output.includes('"openstack" is not installed')) await api.lose("edge-general-4");
    else {
      const commands = [...output.matchAll(/: (openstack .*)/g)].map(([, command]) => command!);
      assert.equal(commands.length, 1, output);
      succeed(await runCommand("sh", ["-c", ...commands], { env: api.env }));
    }
    assert.equal(servers(), 3);
    succeed(await stack.pulumi("refresh", "--yes", "--clear-pending-creates"));
    await stack.up();
    assert.equal(servers(), 4);
  });

  it("leave nothing behind", async () => {
    succeed(await stack.pulumi("destroy", "--yes"));

    assert.deepEqual(api.list(), []);
  });
});

import assert from "node:assert/strict";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { type EmulatedCloud, emulatedClouds, serverCount } from "../../support/clouds/emulated-clouds.ts";
import { LoopbackMachines } from "../../support/clouds/loopback-machines.ts";
import { succeed } from "../../support/harness/command.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipBecause } from "../../support/harness/skip.ts";

for (const cloud of emulatedClouds) {
  describeLong(`keelson up when ${cloud.name} refuses a request`, () => {
    let api: Awaited<ReturnType<EmulatedCloud["start"]>>["api"];
    let stack: CloudStack;
    const failedUp = async (): Promise<string> => {
      const { exitCode, output } = await stack.keelson("up", "--yes");
      assert.equal(exitCode, 1, output);
      return output;
    };

    before(async function () {
      if (process.getuid?.() !== 0) skipBecause(this, "needs root, for port 22 of the loopback");
      const started = await cloud.start(new LoopbackMachines());
      ({ api } = started);
      stack = await CloudStack.open("test/e2e/programs/cloud-machines", started.env);
      await stack.set({ cloud: cloud.name, size: cloud.size, count: 2 });
    });

    after(async () => {
      await api.stop();
      await stack.forget();
    });

    it("says how to log in if the credentials are wrong", async () => {
      api.isAuthorized = false;

      assert.match(
        await failedUp(),
        /credentials are missing, expired or wrong\. Set (HCLOUD_TOKEN|OS_CLOUD)/,
      );
    });

    it("names an exhausted quota, and keeps the machine that it got", async () => {
      Object.assign(api, { isAuthorized: true, quota: 1 });

      assert.match(await failedUp(), /A quota of the cloud account is exhausted/);
      assert.equal(serverCount(api), 1);
    });

    it("names a lack of capacity, and then creates only what is missing", async () => {
      const earlier = api.list();
      Object.assign(api, { quota: Infinity, isFull: true });
      const output = await failedUp();
      assert.match(output, /has no capacity|lacks capacity/);
      const [, broken] = /--replace '(.+)'/.exec(output) ?? [];
      api.isFull = false;

      await stack.up(...(broken === undefined ? [] : ["--replace", broken]));

      assert.equal(serverCount(api), 2);
      assert.deepEqual(
        earlier.filter((name) => !api.list().includes(name)),
        [],
      );
    });

    it("leaves nothing behind", async () => {
      succeed(await stack.pulumi("destroy", "--yes"));

      assert.deepEqual(api.list(), []);
    });
  });
}

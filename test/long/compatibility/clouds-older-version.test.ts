import assert from "node:assert/strict";
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import { appAnswers } from "../../support/clouds/cloud-cluster.ts";
import { CloudMachines } from "../../support/clouds/cloud-machines.ts";
import { CloudStack } from "../../support/clouds/cloud-stack.ts";
import { type EmulatedCloud, emulatedClouds } from "../../support/clouds/emulated-clouds.ts";
import type { MachineLaunch } from "../../support/clouds/machines.ts";
import { succeed } from "../../support/harness/command.ts";
import { hasCommit } from "../../support/package/commit-sources.ts";
import { type EarlierRelease, earlierRelease } from "../../support/package/earlier-release.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipBecause, skipWithoutLocalMachines } from "../../support/harness/skip.ts";

const root = join(import.meta.dirname, "../../..");
const commit = "a0f5108";

/** That commit does not wait for a private network that is attached after boot, so its first run would fail. */
class PromptMachines extends CloudMachines {
  override begin(launch: MachineLaunch): Promise<string> {
    return super.begin({ ...launch, networkDelay: 0 });
  }
}

for (const cloud of emulatedClouds) {
  describeLong(`a cluster that ${commit} created on ${cloud.name}`, () => {
    let api: Awaited<ReturnType<EmulatedCloud["start"]>>["api"];
    let earlier: EarlierRelease;
    let stack: CloudStack;

    before(async function () {
      skipWithoutLocalMachines(this);
      if (!(await hasCommit(commit))) skipBecause(this, `this clone does not reach back to ${commit}`);
      earlier = await earlierRelease(commit, []);
      // Cloud SDKs are not among the packages that a commit locks.
      for (const sdk of ["node_modules/@pulumi/hcloud", "node_modules/@pulumi/openstack"])
        await cp(join(root, sdk), join(earlier.folder, sdk), { recursive: true, dereference: true });
      const started = await cloud.start(new PromptMachines(`old-${cloud.name}`));
      ({ api } = started);
      stack = await CloudStack.open("test/e2e/programs/cloud-older-version", started.env);
      await stack.set({ cloud: cloud.name });
      await stack.upWith(earlier);
    });

    after(async () => {
      await api.stop();
      await stack.forget();
      await rm(earlier.folder, { recursive: true, force: true });
    });

    it("previews no replacement and no deletion", async () => {
      const { stdout } = succeed(await stack.pulumi("preview", "--json"));

      const { steps } = JSON.parse(stdout) as { steps: { op: string; urn: string }[] };
      const changes = steps.filter(({ op }) => op !== "same").map(({ op, urn }) => `${op} ${urn}`);
      console.log(changes.map((change) => `      ${change.replace(/urn:.*\$/, "")}`).join("\n"));
      assert.deepEqual(
        changes.filter((change) => !/^(create|update|refresh) /.test(change)),
        [],
      );
    });

    it("keeps its machines in an update, and then has nothing to do", async () => {
      const inventory = () => [api.list(), api.server("edge-cp1").id];
      const before = inventory();

      await stack.up();

      assert.deepEqual(inventory(), before);
      await appAnswers((await stack.output<{ general: string }>("loadBalancers")).general, 80);
      succeed(await stack.pulumi("preview", "--expect-no-changes"));
    });

    it("leaves nothing behind", async () => {
      succeed(await stack.pulumi("destroy", "--yes"));

      assert.deepEqual(api.list(), []);
    });
  });
}

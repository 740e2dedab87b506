import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import {
  assertDefaultCluster,
  assertHardenedCluster,
  assertLoosenedHostFails,
} from "../../support/hardening/cis.ts";
import { succeed } from "../../support/harness/command.ts";
import { askApp } from "../../support/clusters/failover.ts";
import { HardenedStack } from "../../support/hardening/hardened-stack.ts";
import { KillableRun } from "../../support/clusters/killable-run.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";
import { type Watch, watch } from "../../support/apps/watch.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

/** The changes in which a run is killed, in their order, and how many milliseconds into each. */
const deaths = [
  ["the restart that adds the key", /"cp2".*provider-config=\S+encryption-plain-/, 3000],
  ["the restart that starts encrypting", /"cp2".*provider-config=\S+encryption-\w+-plain/, 3000],
  ["the rewrite of the Secrets", /rewrite all Secrets/, 0],
  ["etcd's defragmentation", /defragment the etcd member/, 0],
  ["the restart that drops plaintext", /"cp2".*provider-config=\S+encryption-\w+\.yaml/, 3000],
  ["a worker's kubelet settings", /"w\d".*restart the kubelet with/, 2000],
] as const;

describe("a running cluster of three control plane hosts and two workers that is hardened", function () {
  this.timeout(1_500_000);
  let cluster: HardenedStack;
  let app: Watch | undefined;

  before(async function () {
    skipWithoutLocalMachines(this);
    cluster = await HardenedStack.open("hardening");
    await cluster.create({ planes: ["cp1", "cp2", "cp3"], workers: ["w1", "w2"] }, {});
  });

  after(async () => {
    await app?.end();
    await cluster.close();
  });

  it("starts with a Secret in plaintext, and previews every stage", async () => {
    await cluster.assertStored(["database", "snapshot"]);
    await assertDefaultCluster(cluster.cis);
    cluster.options = { hardening: "cis" };

    const { output } = succeed(await cluster.stack.pulumi(["preview"], cluster.settings()));

    assert.match(output, /restart the API server with/);
    assert.match(output, /then rewrite all Secrets/);
    assert.match(output, /restart the kubelet with podPidsLimit/);
    app = watch((signal) => askApp(cluster.stack.machine("w1").address, signal));
  });

  for (const [index, [what, intent, intoMs]] of deaths.entries()) {
    it(`reaches ${what}, and is killed during it`, async () => {
      const file = join(cluster.folder, String(index));
      const run = new KillableRun((env) =>
        cluster.stack.pulumi(
          ["up", "--yes", skipPreview({ because: "the test kills the update at a given step" })],
          cluster.settings(),
          {
            ...env,
            KEELSON_TEST_INTENTS: file,
          },
        ),
      );

      await run.until(what, async () => {
        const lines = (await readFile(file, "utf8").catch(() => "")).split("\n");
        return lines.find((line) => line.includes('"mode":"work"') && intent.test(line));
      });
      await pause(intoMs);
      await run.kill();
    });
  }

  it("completes without a failed request, and leaves no plaintext in etcd or a new snapshot", async () => {
    await cluster.change();

    const { asked, failures } = (await app?.end()) ?? assert.fail();
    assert.deepEqual(failures, []);
    assert.ok(asked > 100);
    await cluster.assertStored([]);
  });

  it("lets a worker join and a dead control plane host be replaced", async () => {
    await cluster.declare({ planes: ["cp2", "cp3", "cp4"], workers: ["w1", "w2", "w3"] });
    await cluster.stack.powerOff("cp1");

    await cluster.change();

    assert.match(await cluster.kubectl("get nodes --no-headers"), /^((cp[234]|w[123]) +Ready .*\n){6}$/);
    await cluster.assertStored([]);
  });

  it("passes the CIS controls on every host, until one is loosened", async () => {
    await assertHardenedCluster(cluster.cis);
    await assertLoosenedHostFails(cluster.cis, (command) => cluster.stack.run("w2", command));
  });

  it("runs the platform", async () => {
    // Six hosts would leave the add-ons too little of two processors.
    await cluster.declare({ planes: ["cp2"], workers: ["w1", "w2"] });
    await cluster.change();
    const addresses = [cluster.stack.machine("w1").address.replace(/\d+$/, "240/29")];
    const others = { gateway: true, storage: true, metrics: true, monitoring: true, logs: true };

    await cluster.change({ platform: { loadBalancer: { addresses }, ...others } });

    await cluster.kubectl("wait -A --for=condition=Available deployments --all --timeout=300s");
  });

  it("decrypts its Secrets when the option is removed", async () => {
    const { hardening: _, ...others } = cluster.options;
    cluster.options = others;

    await cluster.change();

    await cluster.assertStored(["database", "snapshot"]);
  });

  it("had nothing left to do after any update", () => {
    assert.equal(cluster.unfinished, "");
  });
});

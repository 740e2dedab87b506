import assert from "node:assert/strict";
import { kubeClient } from "../../../internal/kube/client.ts";
import { waitForApp } from "../../../scripts/local/clusters.ts";
import { succeed } from "../../support/harness/command.ts";
import { assertHardenedCluster } from "../../support/hardening/cis.ts";
import { HardenedStack } from "../../support/hardening/hardened-stack.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

// The rotation runs with one control plane host, because it restarts every API server seven times.
describe("a hardened cluster with a snapshot from before a rotation of its CAs and keys", function () {
  this.timeout(1_200_000);
  this.bail(true);
  let cluster: HardenedStack;
  let snapshot: string;
  let former: { readonly kubeconfig: string; readonly keyFile: string };
  let rotatedKey: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    cluster = await HardenedStack.open("rekeyed");
    await cluster.create({ planes: ["cp1"], workers: ["w1"] }, { hardening: "cis" });
    snapshot = await cluster.snapshot();
    former = { kubeconfig: await cluster.stack.kubeconfig(), keyFile: await keyFile() };
  });

  after(() => cluster.close());

  const keyFile = (): Promise<string> => cluster.stack.run("cp1", "ls /etc/keelson/api-server/encryption-*");

  /** Previews and runs one half of the rotation. */
  async function rotate(): Promise<void> {
    cluster.options = { ...cluster.options, keyGeneration: 2 };
    succeed(await cluster.stack.pulumi(["preview"], cluster.settings()));
    await cluster.stack.up(cluster.settings());
  }

  it("passes the CIS controls as it was created", async () => {
    await assertHardenedCluster(cluster.cis);
  });

  it("accepts both the old and the new credentials after the first run of the rotation", async () => {
    await rotate();

    assert.ok(await answers(former.kubeconfig));
    assert.ok(await answers(await cluster.stack.kubeconfig()));
  });

  it("accepts only the new ones after the second, and encrypts its Secrets with another key", async () => {
    await rotate();

    assert.equal(await answers(former.kubeconfig), false);
    assert.ok(await answers(await cluster.stack.kubeconfig()));
    assert.doesNotMatch(await cluster.kubectl("get nodes"), /NotReady/);
    rotatedKey = await keyFile();
    assert.notEqual(rotatedKey, former.keyFile);
    await cluster.assertStored([]);
    await cluster.runAgain();
  });

  it("is restored on three hosts, keeps the new key, and restarts no new etcd member", async () => {
    await cluster.declare({ planes: ["cp1", "cp2", "cp3"], workers: ["w1"] });

    const output = await cluster.restore(snapshot);

    assert.doesNotMatch(output, /restart etcd/);
    await cluster.assertStored([]);
    assert.equal(await keyFile(), rotatedKey);
    await cluster.runAgain();
  });

  it("starts new pods, which need the network and the new CA", async () => {
    await cluster.change({ release: "2" });

    await waitForApp([`http://${cluster.stack.machine("w1").address}:30080`]);
  });

  it("had nothing left to do after any update", () => {
    assert.equal(cluster.unfinished, "");
  });
});

async function answers(kubeconfig: string): Promise<boolean> {
  const client = await kubeClient({ kubeconfig });
  try {
    return await client.request({ path: "/api/v1/nodes" }).then(
      () => true,
      () => false,
    );
  } finally {
    client.close();
  }
}

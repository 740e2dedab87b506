import assert from "node:assert/strict";
import { waitForApp } from "../../scripts/local/clusters.ts";
import { HardenedStack } from "../support/hardened-stack.ts";
import { skipWithoutLocalMachines } from "../support/skip.ts";

// The rotation runs with one control plane host, because it restarts every API server seven times.
describe("a hardened cluster with a snapshot from before a rotation of its CAs and keys", function () {
  this.timeout(1_200_000);
  this.bail(true);
  let cluster: HardenedStack;
  let snapshot: string;
  let rotatedKey: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    cluster = await HardenedStack.open("rekeyed");
    await cluster.create({ planes: ["cp1"], workers: ["w1"] }, { hardening: "cis" });
    snapshot = await cluster.snapshot();
  });

  after(() => cluster.close());

  const keyFile = (): Promise<string> => cluster.stack.run("cp1", "ls /etc/keelson/api-server/encryption-*");

  it("encrypts its Secrets with another key after the rotation", async () => {
    const former = await keyFile();
    cluster.options = { ...cluster.options, keyGeneration: 2 };

    await cluster.stack.up(cluster.settings());
    await cluster.change();

    rotatedKey = await keyFile();
    assert.notEqual(rotatedKey, former);
    await cluster.assertStored([]);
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

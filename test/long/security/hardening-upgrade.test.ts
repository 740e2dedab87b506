import assert from "node:assert/strict";
import { paths } from "../../../bootstrap/host/paths.ts";
import { assertHardenedCluster } from "../../support/hardening/cis.ts";
import { HardenedStack } from "../../support/hardening/hardened-stack.ts";
import { defaultKubernetes } from "../../../clusters/kubernetes-versions.ts";
import { previousKubernetes } from "../../support/clusters/previous-kubernetes.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

describe("a running cluster of one control plane host and two workers that is hardened", function () {
  this.timeout(1_200_000);
  let cluster: HardenedStack;
  let unencrypted: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    cluster = await HardenedStack.open("hardened-up");
    await cluster.create({ planes: ["cp1"], workers: ["w1", "w2"] }, { kubernetes: previousKubernetes });
    unencrypted = await cluster.snapshot();
  });

  after(() => cluster.close());

  it("keeps its Secrets, audits their use, and leaves no plaintext in etcd or a new snapshot", async () => {
    await cluster.assertStored(["database", "snapshot"]);

    await cluster.change({ hardening: "cis" });

    await cluster.assertStored([]);
    const events = await cluster.stack.run("cp1", `grep -F secrets/db ${paths.auditLogs}/audit.log`);
    assert.match(events, /"verb":"get"/);
  });

  it("restores a snapshot from before it was hardened, and encrypts its Secrets", async () => {
    await cluster.restore(unencrypted);

    await cluster.assertStored([]);
    await cluster.runAgain();
  });

  it("is upgraded, and stays hardened", async () => {
    await cluster.change({ kubernetes: defaultKubernetes });

    await cluster.assertStored([]);
    await assertHardenedCluster(cluster.cis);
  });

  it("runs the platform", async () => {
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

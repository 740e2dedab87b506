import assert from "node:assert/strict";
import { paths } from "../../bootstrap/host/paths.ts";
import { HaFleet } from "../support/clusters/ha-fleet.ts";
import { placesWith } from "../support/secrets/plaintext.ts";
import { skipWithoutLocalMachines } from "../support/harness/skip.ts";

const kubectl = "kubectl --kubeconfig /etc/kubernetes/admin.conf";
const password = "a-password-that-must-not-stay-in-etcd";
const one = ["cp1"];

describe("a running cluster of one control plane host and a worker that is hardened", function () {
  this.timeout(480_000);
  let fleet: HaFleet;
  let unencrypted: string;

  before(async function () {
    skipWithoutLocalMachines(this);
    fleet = await HaFleet.open("hardened");
    await fleet.boot("cp1", "w1");
    fleet.spec = { controlPlane: { backup: {} } };
    await fleet.apply(one);
    await fleet.run("cp1", `${kubectl} create secret generic db --from-literal=password=${password}`);
  });

  after(() => fleet.close());

  const readSecret = (): Promise<string> =>
    fleet.run("cp1", `${kubectl} get secret db -o 'jsonpath={.data.password}' | base64 -d`);

  async function assertSettled(): Promise<void> {
    assert.deepEqual((await fleet.apply(one, { preview: true })).intents, []);
  }

  it("keeps its Secrets, and leaves no plaintext in etcd or a new snapshot", async () => {
    assert.deepEqual(await placesWith(password, fleet.runner("cp1")), ["database", "snapshot"]);
    unencrypted = (await fleet.run("cp1", `${paths.backup}/run now`)).trim();
    fleet.spec = { ...fleet.spec, hardening: "cis" };

    await fleet.apply(one);

    assert.equal(await readSecret(), password);
    assert.deepEqual(await placesWith(password, fleet.runner("cp1")), []);
    assert.match(await fleet.run("cp1", `grep -F secrets/db ${paths.auditLogs}/audit.log`), /"verb":"get"/);
    await assertSettled();
  });

  it("restores a snapshot from before, and encrypts its Secrets", async () => {
    await fleet.run("cp1", `${kubectl} delete secret db`);

    await fleet.apply(one, {}, { snapshot: unencrypted });

    assert.equal(await readSecret(), password);
    assert.deepEqual(await placesWith(password, fleet.runner("cp1")), []);
    await assertSettled();
  });
});

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import type { ControlPlaneState } from "../../../bootstrap/index.ts";
import { HaFleet } from "../../support/clusters/ha-fleet.ts";
import { stopApiServer } from "../../support/clusters/stop-api-server.ts";
import { skipWithoutLocalMachines } from "../../support/harness/skip.ts";

describe("a cluster with three control plane hosts", function () {
  this.timeout(600_000);
  let fleet: HaFleet;
  let state: ControlPlaneState;

  before(async function () {
    skipWithoutLocalMachines(this);
    fleet = await HaFleet.open("ha");
    await fleet.boot("cp1", "cp2", "cp3", "w1");
  });

  after(() => fleet.close());

  it("starts with three voting etcd members, and changes nothing the second time", async () => {
    ({ state } = await fleet.apply(["cp1", "cp2", "cp3"]));

    assert.deepEqual(await fleet.members("cp3"), ["cp1", "cp2", "cp3"]);
    assert.deepEqual(await fleet.nodes(state), ["cp1", "cp2", "cp3", "w1"]);
    assert.deepEqual((await fleet.apply(["cp1", "cp2", "cp3"])).intents, []);
  });

  it("provides cross-node pod networking, DNS, Services and NetworkPolicies", async () => {
    const proof = await readFile(new URL("../../support/clusters/pod-network.sh", import.meta.url), "utf8");

    assert.equal(
      await fleet.run("cp1", "sh -s", { stdin: proof }),
      "between nodes: ok\nname: ok\nservice: ok\ndenied: ok\nrestored: ok\n",
    );
  });

  it("stays available without the host that initialized it", async () => {
    await fleet.powerOff("cp1");

    assert.deepEqual(await fleet.nodes(state), ["cp1", "cp2", "cp3", "w1"]);
    assert.deepEqual(await fleet.members("cp2"), ["cp1 down", "cp2", "cp3"]);
  });

  it("replaces the dead host as previewed, and reports that it was not reset", async () => {
    await fleet.boot("cp4");
    const wanted = ["cp2", "cp3", "cp4"];

    const previewed = await fleet.apply(wanted, { preview: true });
    const done = await fleet.apply(wanted);

    assert.deepEqual(ofControlPlane(done.intents), ofControlPlane(previewed.intents));
    assert.match(done.state.left?.join() ?? "", /^Host cp1 is unreachable and was not reset/);
    assert.deepEqual(await fleet.members("cp2"), ["cp2", "cp3", "cp4"]);
    assert.deepEqual(await fleet.nodes(done.state), ["cp2", "cp3", "cp4", "w1"]);
  });

  it("previews and replaces a dead host while the other API servers are stopped", async () => {
    await fleet.reinstall("cp1");
    await fleet.powerOff("cp4");
    for (const name of ["cp2", "cp3"]) await fleet.run(name, stopApiServer);
    const wanted = ["cp1", "cp2", "cp3"];

    const previewed = await fleet.apply(wanted, { preview: true });
    const done = await fleet.apply(wanted);

    assert.ok(
      previewed.intents.includes("cp4: remove the host, once the API is back"),
      previewed.intents.join("\n"),
    );
    assert.deepEqual(await fleet.members("cp2"), wanted);
    assert.deepEqual(await fleet.nodes(done.state), [...wanted, "w1"]);
  });
});

/** Leaves out drains and add-on steps, which depend on how long a dead Node stays Ready and when add-ons start. */
function ofControlPlane(intents: readonly string[]): readonly string[] {
  return intents.filter((intent) => intent.startsWith("cp") && !intent.includes(": drain the Node")).sort();
}

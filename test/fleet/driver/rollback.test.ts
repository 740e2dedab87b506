import assert from "node:assert/strict";
import fc from "fast-check";
import { describeEvent } from "../../../cli/fleet/describe-event.ts";
import { release, rollBack } from "../../../fleet/driver/release.ts";
import { digestOf, FakeFleet, offerOf, restartUntilDone } from "../../support/fleet/fake-fleet.ts";

const [one, two] = [digestOf("1"), digestOf("2")];
const waves = [["eu1"], ["eu2", "eu3"], ["us1", "us2"]];
const all = waves.flat();

describe("keelson fleet rollback", () => {
  it("restores each cluster's previous release, and changes nothing the second time", async () => {
    const fleet = new FakeFleet();
    await release(fleet, "shop", offerOf(one, waves));
    await release(fleet, "shop", offerOf(two, waves));
    fleet.changes.length = 0;

    assert.equal(await rollBack(fleet, "shop"), 3);
    assert.deepEqual(fleet.changes, ["us1 1", "us2 1", "eu2 1", "eu3 1", "eu1 1"]);
    assert.equal(await rollBack(fleet, "shop"), 3);

    assert.equal(fleet.changes.length, 5);
  });

  it("restores the initial state however often it is killed, and is idempotent", () =>
    fc.assert(
      fc.asyncProperty(fc.array(fc.boolean(), { maxLength: 40 }), fc.subarray(all), async (kills, fresh) => {
        const fleet = new FakeFleet();
        const [before, left] = [all.filter((name) => !fresh.includes(name)), [...kills]];
        if (before.length > 0) await release(fleet, "shop", offerOf(one, [before]));
        await release(fleet, "shop", offerOf(two, waves));
        fleet.mayKill = () => left.shift() === true;

        assert.equal(await restartUntilDone(fleet, () => rollBack(fleet, "shop")), 3);
        fleet.mayKill = () => false;
        const [runs, lock, changes] = [[...fleet.runs], fleet.lock, fleet.changes.length];
        assert.equal(await rollBack(fleet, "shop"), 3);

        assert.deepEqual(runs.toSorted(), before.map((name) => [name, one]).toSorted());
        assert.deepEqual([[...fleet.runs], fleet.lock, fleet.changes.length], [runs, lock, changes]);
      }),
      { numRuns: 100 },
    ));

  it("rolls back a killed run, whether or not the stack was updated since", () =>
    fc.assert(
      fc.asyncProperty(fc.nat(60), fc.boolean(), async (calls, isUpdated) => {
        const fleet = new FakeFleet();
        await release(fleet, "shop", offerOf(one, waves));
        let left = calls;
        fleet.mayKill = () => left-- <= 0;
        await release(fleet, "shop", offerOf(two, waves)).catch(() => undefined);
        fleet.mayKill = () => false;
        fleet.isDead = false;
        if (isUpdated) await fleet.update("shop");
        // Nothing has started before the first save.
        const saved = await fleet.readRollout("shop");
        fc.pre(saved?.targets["eu1"]?.to === two);

        assert.equal(await rollBack(fleet, "shop"), 3);

        assert.deepEqual(new Set(fleet.runs.values()), new Set([one]));
      }),
      { numRuns: 200 },
    ));

  it("fails if the previous release is unhealthy on a cluster, restores the others, and can be retried", async () => {
    const fleet = new FakeFleet();
    await release(fleet, "shop", offerOf(one, waves));
    await release(fleet, "shop", offerOf(two, waves));
    fleet.broken.set(one, "eu2");
    fleet.unreachable.add("us1");
    const lines: string[] = [];

    const exitCode = await rollBack(fleet, "shop", { onEvent: (event) => lines.push(describeEvent(event)) });

    assert.deepEqual([exitCode, fleet.runs.get("eu1"), fleet.runs.get("us1")], [2, one, two]);
    assert.match(
      lines.at(-1) ?? "",
      /halted: the rollback has failed on eu2, us1.*keelson fleet rollback shop/u,
    );
    fleet.broken.clear();
    fleet.unreachable.clear();
    assert.equal(await rollBack(fleet, "shop"), 3);
    assert.deepEqual(new Set(fleet.runs.values()), new Set([one]));
  });

  it("removes the app from clusters that did not have it", async () => {
    const fleet = new FakeFleet();
    await release(fleet, "shop", offerOf(one, waves));

    assert.equal(await rollBack(fleet, "shop"), 3);

    assert.deepEqual([...fleet.runs], []);
  });

  it("refuses an app that was never rolled out", async () => {
    await assert.rejects(rollBack(new FakeFleet(), "shop"), { code: "KEELSON_INVALID_INPUT" });
  });
});

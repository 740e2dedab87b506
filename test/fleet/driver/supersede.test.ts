import assert from "node:assert/strict";
import { describeEvent } from "../../../cli/fleet/describe-event.ts";
import { release, type ReleaseOptions } from "../../../fleet/driver/release.ts";
import { digestOf, FakeFleet, Killed, offerOf } from "../../support/fleet/fake-fleet.ts";

const waves = [["eu1"], ["eu2"], ["us1"]];

describe("A release that follows a rollout which waits for approval", () => {
  let fleet: FakeFleet;

  beforeEach(async () => {
    fleet = new FakeFleet();
    await up("1", []);
    fleet.changes.length = 0;
  });

  /** The waves with these indexes need approval. */
  const up = (digit: string, gated: readonly number[], options: ReleaseOptions = {}): Promise<number> => {
    const offer = offerOf(digestOf(digit), waves);
    const asking = offer.waves.map((wave, index) => ({ ...wave, approval: gated.includes(index) }));
    return release(fleet, "shop", { ...offer, waves: asking }, options);
  };

  it("supersedes it, and needs every approval again", async () => {
    await up("2", [1, 2]);
    await up("2", [1, 2], { approve: true });

    assert.equal(await up("3", [1, 2]), 2);
    assert.deepEqual(fleet.changes, ["eu1 2", "eu2 2", "eu1 3"]);
    assert.equal(await up("3", [1, 2], { approve: true }), 2);
    assert.equal(await up("3", [1, 2], { approve: true }), 0);

    assert.deepEqual(fleet.changes.slice(3), ["eu2 3", "us1 3"]);
  });

  it("says why it stops and that it supersedes, and ends once", async () => {
    await up("2", [2]);
    const lines: string[] = [];
    const onEvent: ReleaseOptions["onEvent"] = (event) => {
      if (event.type === "begins" || event.type === "ends") lines.push(describeEvent(event));
    };

    await up("3", [2], { onEvent });
    await up("3", [2], { onEvent, approve: true });

    assert.deepEqual(lines, [
      "shop: superseding the waiting rollout with a new one in 3 waves: 1: eu1; 2: eu2; 3: us1",
      "shop: halted: the next wave needs approval",
      "shop: resuming the rollout in 3 waves: 1: eu1; 2: eu2; 3: us1",
      "shop: every cluster runs the release",
    ]);
  });

  it("rolls each cluster back to the release that it had", async () => {
    await up("2", [1]);
    fleet.broken.set(digestOf("3"), "eu2");

    assert.equal(await up("3", []), 3);

    assert.deepEqual(fleet.changes, ["eu1 2", "eu1 3", "eu2 3", "eu2 1", "eu1 2"]);
  });

  it("first lets a killed rollout reach the wave that waits", async () => {
    fleet.onVerify = () => {
      throw new Killed();
    };
    await assert.rejects(up("2", [2]), Killed);
    fleet.onVerify = () => undefined;

    assert.equal(await up("3", []), 0);

    assert.deepEqual(fleet.changes, ["eu1 2", "eu2 2", "eu1 3", "eu2 3", "us1 3"]);
  });

  it("withdraws it if the program is reverted", async () => {
    await up("2", [0]);

    assert.equal(await up("1", [0]), 0);
    assert.equal(await up("1", [0], { approve: true }), 0);

    assert.deepEqual(fleet.changes, []);
  });

  it("keeps it if the newer release is refused", async () => {
    await up("2", [1]);

    await assert.rejects(release(fleet, "shop", offerOf(digestOf("3"), [["eu1"]])), /would be removed/u);

    assert.equal(await up("2", [1], { approve: true }), 0);
    assert.deepEqual(fleet.changes, ["eu1 2", "eu2 2", "us1 2"]);
  });
});

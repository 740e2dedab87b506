import assert from "node:assert/strict";
import { backupFolder } from "../../../clusters/settings/backup.ts";
import { attempt } from "../../support/clusters/killed-control-plane.ts";
import { SimulatedControlPlane } from "../../support/bootstrap/simulated-control-plane.ts";
import {
  assertSettles,
  changes,
  harden,
  one,
  rotate,
  running,
  three,
  unharden,
} from "../../support/bootstrap/simulated-encryption.ts";

const snapshot = "edge-0123456789abcdef-20260131T120000Z.backup";

/** How many steps, evenly spread over a run, it is killed at. */
const kills = 25;

describe("the encryption of Secrets on a simulated control plane", function () {
  this.timeout(120_000);

  it("starts encrypted in a new cluster, without a restart or a rewrite", async () => {
    const plane = await SimulatedControlPlane.of(...three);
    harden(plane);

    const done = await plane.run(three);

    assert.deepEqual(
      done.filter((what) => /restart the API|rewrite|compact/.test(what)),
      [],
    );
    plane.secrets.use();
    await assertSettles(plane, three);
  });

  for (const [verb, before, change] of changes) {
    it(`${verb} the Secrets after a run that is killed in any stage, or goes back`, async function () {
      this.timeout(900_000);
      const whole = await running(three, before);
      change(whole);
      await whole.run(three);
      for (let kill = 0; kill < kills; kill += 1) {
        const plane = await running(three, before);
        change(plane);

        await attempt(plane, three, { dieAfter: Math.floor((whole.steps * kill) / kills) });
        if (kill % 3 === 0) before(plane);

        await assertSettles(plane, three);
      }
    });
  }

  it("writes nothing encrypted while a host is unreachable, and finishes once that host is replaced", async () => {
    const plane = await running(three, unharden);
    harden(plane);
    plane.dead.add("cp1");

    await assert.rejects(plane.run(three), { code: "KEELSON_HOST_UNREACHABLE" });

    assert.deepEqual(plane.secrets.providers, ["plain"]);
    await assertSettles(plane, ["cp2", "cp3", "cp4"]);
  });

  it("lets a host join with the key, also in the run that removes hardening", async () => {
    const plane = await running(one, unharden);
    harden(plane);
    await plane.run(one);
    unharden(plane);

    await assertSettles(plane, three);
  });

  it("keeps the previous provider while etcd holds a Secret that needs it", async () => {
    const plane = await running(one, unharden);
    harden(plane);
    plane.secrets.stuck.add("cp1-plain");

    await assert.rejects(plane.run(one), /etcd still holds cp1-plain in the previous form/);

    plane.secrets.stuck.clear();
    await assertSettles(plane, one);
  });

  it("restores a snapshot whose Secrets are unencrypted or have an earlier key", async () => {
    const plane = await running(one, unharden);
    const saved = new Map(plane.secrets.stored);
    harden(plane);
    await plane.run(one);
    for (const [name, provider] of plane.secrets.stored) saved.set(`${name}-later`, provider);
    rotate(plane);
    await plane.run(one);
    plane.host("cp1").files.set(`${backupFolder}/${snapshot}`, Buffer.alloc(0));
    plane.isInUse = false;
    plane.secrets.stored.clear();
    const onDone = ({ what }: { readonly what: string }): void => {
      if (!what.startsWith("initialize")) return;
      for (const [name, provider] of saved) plane.secrets.stored.set(name, provider);
      plane.isInUse = true;
    };

    await plane.run(one, { restore: {}, onDone });

    assert.ok(plane.secrets.stored.has("cp1-plain-later"));
    await assertSettles(plane, one);
  });
});

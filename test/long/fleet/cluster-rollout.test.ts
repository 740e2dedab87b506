import assert from "node:assert/strict";
import { drivenVariable } from "../../../stacks/provider/backend/watched-clusters.ts";
import type { EngineResult } from "../../support/engine/project.ts";
import { describeLong } from "../../support/harness/long.ts";
import { fragile, newVersion, oldVersion, SimulatedFleet } from "../../support/rollout/simulated-fleet.ts";

function succeeds({ code, output }: EngineResult, ...patterns: readonly RegExp[]): void {
  assert.equal(code, 0, output);
  for (const pattern of patterns) assert.match(output, pattern);
}

function fails({ code, output }: EngineResult, ...patterns: readonly RegExp[]): void {
  assert.ok(code !== 0, output);
  for (const pattern of patterns) assert.match(output, pattern);
}

const brokeShop = /cluster "a": it is unhealthy after the upgrade .*app "shop": apps\/Deployment shop\/web/;

describeLong("A ClusterRollout, with the real engine and simulated hosts,", function () {
  this.timeout(900_000);
  let fleet: SimulatedFleet;

  beforeEach(async () => {
    fleet = await SimulatedFleet.create("a", "b");
  });

  afterEach(() => fleet.stop());

  it("holds the second cluster while an app is broken on the first, and continues with the app's fix", async () => {
    succeeds(await fleet.edit({ apps: { shop: fragile }, rollout: null }).up());
    fleet.edit({ kubernetes: newVersion });
    succeeds(await fleet.run(["preview"]), /several clusters at once.*ClusterRollout/);
    fleet.edit({ rollout: {} });
    succeeds(
      await fleet.run(["preview"]),
      /Wave 1 \(canary\): a \(1\.35\.12 to 1\.36\.8\)\s+Wave 2 \(rest\): b \(1\.35\.12 to 1\.36\.8\)/,
    );
    assert.deepEqual(fleet.versions, [oldVersion, oldVersion]);

    fails(await fleet.up(), brokeShop, /Left as they were: b/, /KEELSON_ROLLOUT_HALTED/);
    assert.deepEqual(fleet.versions, [newVersion, oldVersion]);

    fails(await fleet.edit({ apps: { shop: fragile, wiki: "1" } }).up(["--continue-on-error"]), brokeShop);
    assert.deepEqual(fleet.versions, [newVersion, oldVersion]);
    assert.equal(fleet.cluster("b").tagOf("wiki"), "1");
    const renderedFor = (app: string) => ["a", "b"].map((name) => fleet.cluster(name).minorOf(app));
    for (const app of ["shop", "wiki"]) assert.deepEqual(renderedFor(app), ["1.36", "1.35"], app);

    succeeds(await fleet.up([], { env: { [drivenVariable]: "true" } }), /not upgraded on b: `keelson fleet`/);
    succeeds(await fleet.edit({ rollout: { paused: true } }).up(), /not upgraded on b: .* is paused/);
    assert.deepEqual(fleet.versions, [newVersion, oldVersion]);

    succeeds(await fleet.edit({ rollout: {}, apps: { shop: "2", wiki: "1" } }).up());
    assert.deepEqual(fleet.versions, [newVersion, newVersion]);

    assert.deepEqual(renderedFor("wiki"), ["1.36", "1.36"]);

    const unchanged = await fleet.up(["--expect-no-changes"]);
    succeeds(unchanged);
    assert.doesNotMatch(unchanged.output, /health/);
  });

  it('checks the last wave again after a kill, with the "objects" engine too, until the app is ignored', async () => {
    succeeds(await fleet.edit({ apps: { blog: fragile }, rollout: null }).up());
    const { api } = fleet.cluster("b");
    const [killer, reconcile] = [new AbortController(), api.onRequest];
    api.onRequest = (request) => {
      if (fleet.versions[1] === newVersion && request.path === "/api/v1/secrets") killer.abort();
      return reconcile(request);
    };
    fleet.edit({ kubernetes: newVersion, rollout: { ignore: [{ app: "blog", cluster: "a" }] } });

    assert.equal((await fleet.up([], { kill: killer.signal })).code, null);
    succeeds(await fleet.run(["cancel", "--yes"]));

    fails(await fleet.up(), /cluster "b": it is unhealthy after the upgrade .*app "blog"/);
    succeeds(await fleet.edit({ rollout: { ignore: [{ app: "blog" }] } }).up());
    succeeds(await fleet.edit({ rollout: {} }).up());
  });

  it("upgrades nothing that is broken or unreachable beforehand, and lets a broken app be removed", async () => {
    succeeds(await fleet.edit({ apps: { shop: "broken" } }).up());

    fails(
      await fleet.edit({ kubernetes: newVersion }).up(),
      /cluster "a": it is unhealthy before the upgrade .*"shop"/,
    );
    await fleet.cluster("a").cp1.setReachable(false);
    fails(await fleet.up(), /\(a\):\s+error: .*KEELSON_HOST_UNREACHABLE/);
    assert.deepEqual(fleet.versions, [oldVersion, oldVersion]);
    await fleet.cluster("a").cp1.setReachable(true);

    succeeds(await fleet.edit({ apps: {} }).up());
    assert.deepEqual(fleet.versions, [newVersion, newVersion]);
    assert.equal(fleet.cluster("a").tagOf("shop"), undefined);
  });

  it("is bypassed neither by --target, a failed upgrade, a new cluster nor a missing approval", async () => {
    succeeds(await fleet.edit({ apps: { shop: fragile } }).up());
    fleet.edit({ kubernetes: newVersion });

    succeeds(await fleet.up(["--target", "**::b", "--target", "**::b-w1"]), /has not upgraded cluster "a"/);
    assert.deepEqual(fleet.versions, [oldVersion, oldVersion]);

    fleet.cluster("a").w1.onChange = () => {
      throw new Error("No space left on device");
    };
    for (const flags of [[], ["--continue-on-error"]]) fails(await fleet.up(flags), /No space left/);
    assert.deepEqual(fleet.versions, [`${newVersion} and ${oldVersion}`, oldVersion]);
    fleet.cluster("a").w1.onChange = () => undefined;

    await fleet.add("0");
    fails(await fleet.up(), brokeShop);
    assert.deepEqual(fleet.versions, [newVersion, oldVersion, newVersion]);

    fleet.clusters.delete("0");
    fleet.edit({ apps: { shop: "2" }, rollout: { rest: { approval: true } } });
    succeeds(await fleet.up(), /not upgraded on b: wave "rest" needs approval/);
    assert.deepEqual(fleet.versions, [newVersion, oldVersion]);
    succeeds(await fleet.up([], { env: { KEELSON_APPROVE_WAVE: "true" } }));
    assert.deepEqual(fleet.versions, [newVersion, newVersion]);
  });

  it("fails instead of waiting for ever if a cluster depends on one of a later wave", async () => {
    succeeds(await fleet.edit({ isChainedBackwards: true, rollout: { rules: { deadlineSeconds: 4 } } }).up());

    fails(await fleet.edit({ kubernetes: newVersion }).up(), /put that one into an earlier wave/);

    assert.deepEqual(fleet.versions, [oldVersion, oldVersion]);
  });
});

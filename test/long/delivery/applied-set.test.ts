import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { stateDirectory } from "../../../stacks/state/state-folder.ts";
import { succeed } from "../../support/harness/command.ts";
import { FleetStack } from "../../support/fleet/fleet-stack.ts";
import { describeLong } from "../../support/harness/long.ts";
import { findSecret } from "../../support/secrets/secret-search.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

describeLong('The "set" engine, with Pulumi and real API servers', () => {
  let fleet: FleetStack;

  before(async () => {
    fleet = await FleetStack.open("sets", "eu1", "us1");
  });

  after(async () => {
    await fleet.close();
  });

  const images = (): Promise<readonly (string | undefined)[]> =>
    Promise.all([...fleet.members.keys()].map((name) => fleet.image(name)));
  const image = (tag: string): { readonly image: string } => ({ image: `ghcr.io/acme/web:${tag}` });

  it("previews each object, and applies none", async () => {
    const { output } = succeed(await fleet.pulumi(["preview"]));

    assert.match(output, /eu1: \d+ to create/);
    assert.match(output, /\+ apps\/Deployment shop\/web/);
    assert.deepEqual(await images(), [undefined, undefined]);
  });

  it("applies to every cluster, and outputs the Services' addresses", async () => {
    succeed(await fleet.up());

    assert.deepEqual(await images(), ["ghcr.io/acme/web:1", "ghcr.io/acme/web:1"]);
    const { output } = succeed(await fleet.pulumi(["stack", "output", "addresses", "--json"]));
    assert.match(output, /"clusterIp": ?"10\.96\./);
    assert.match(output, /"nodePort": ?30080/);
  });

  it("keeps the state small, uses one provider for all clusters, and leaks no secret", async () => {
    const resources = await fleet.sets();

    const sets = resources.filter(({ type }) => type === "keelson:index:AppliedSet");
    assert.equal(sets.length, 2);
    for (const set of sets) {
      // Pulumi records where each resource was created, with paths whose length depends on the checkout.
      const size = JSON.stringify({ ...set, stackTrace: undefined, sourcePosition: undefined }).length;
      // Most of it is the kubeconfig, as an input and an output, and the six compressed objects.
      assert.ok(size <= 16 * 1024, `${size} bytes: ${JSON.stringify(set)}`);
    }
    const providers = resources.filter(({ type }) => type.startsWith("pulumi:providers:"));
    assert.deepEqual(
      providers.map(({ type }) => type).sort(),
      // The engine's built-in provider reads the previous state, and starts no process.
      ["pulumi:providers:keelson", "pulumi:providers:pulumi"],
    );
    assert.deepEqual(await findSecret(fleet.password, [stateDirectory()]), []);
    assert.ok(!existsSync(fleet.store), "an app without a lock file needs no release store");
  });

  it("has nothing to do the second time", async () => {
    succeed(await fleet.pulumi(["preview", "--expect-no-changes"]));
    const { output } = succeed(await fleet.up());

    assert.doesNotMatch(output, /\d+ (updated|created|deleted|replaced)/);
  });

  it("shows the fields that change, without the values of secrets", async () => {
    const { output } = succeed(
      await fleet.pulumi(["preview"], { ...image("2"), password: "another password" }),
    );

    assert.match(
      output,
      /~ spec\.template\.spec\.containers\[name=app\]\.image: "ghcr.io\/acme\/web:1" -> "ghcr.io\/acme\/web:2"/,
    );
    assert.match(output, /~ .*PASSWORD.*"\[secret, before\]" -> "\[secret, after\]"/);
    assert.doesNotMatch(output, /another password|correct horse/);
  });

  it("updates the other clusters while one is unreachable, warns, and catches up on the next run", async () => {
    const tolerant = { ...image("2"), set: { maxUnreachable: 1 } };
    fleet.member("eu1").way.off();
    const { output } = succeed(await fleet.up(tolerant));

    assert.match(output, /"eu1" is unreachable, so the next run will apply its release/);
    assert.deepEqual(await images(), ["ghcr.io/acme/web:1", "ghcr.io/acme/web:2"]);
    const pending = succeed(await fleet.pulumi(["preview"], tolerant));
    assert.match(pending.output, /AppliedSet.*eu1\/shop.*update|~.*eu1\/shop/);

    fleet.member("eu1").way.on();
    succeed(await fleet.up(tolerant));

    assert.deepEqual(await images(), ["ghcr.io/acme/web:2", "ghcr.io/acme/web:2"]);
    succeed(await fleet.pulumi(["preview", "--expect-no-changes"], tolerant));
  });

  it("recreates an object that was deleted outside keelson", async () => {
    const path = "/apis/apps/v1/namespaces/shop/deployments/web";
    await fleet.member("us1").server.client.request({ method: "DELETE", path });

    succeed(await fleet.up({ ...image("2"), set: { maxUnreachable: 1 } }));

    assert.equal(await fleet.image("us1"), "ghcr.io/acme/web:2");
  });

  it("reports the object that the cluster rejects, and recovers on the next run", async () => {
    const { exitCode, output } = await fleet.up(
      {
        image: "ghcr.io/acme/web:3",
        password: "x".repeat(1_100_000),
      },
      skipPreview({
        because: "the next run must recover from a failed update, which the preview would prevent",
      }),
    );
    assert.notEqual(exitCode, 0);
    assert.match(output, /Secret shop\/web-env/);
    assert.doesNotMatch(output, /xxxxx/);

    succeed(await fleet.up(image("3")));

    assert.deepEqual(await images(), ["ghcr.io/acme/web:3", "ghcr.io/acme/web:3"]);
  });

  it("removes everything on destroy", async () => {
    succeed(await fleet.pulumi(["destroy", "--yes"]));

    assert.deepEqual(await images(), [undefined, undefined]);
    const path = "/api/v1/namespaces/shop/secrets";
    for (const { server } of fleet.members.values()) {
      const { items } = await server.client.request<{ items: readonly unknown[] }>({ path });
      assert.deepEqual(items, []);
    }
  });
});

import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { runCommand } from "../../support/harness/command.ts";
import { sourcesOf } from "../../support/package/commit-sources.ts";
import { dataIn, installPostgres, list } from "../../support/data/controllers.ts";
import type { Item, Program } from "../../support/data/program.ts";
import { programFolder, RealStack } from "../../support/data/real-stack.ts";
import { dataScenarios, shop } from "../../support/data/scenarios.ts";
import { describeLong } from "../../support/harness/long.ts";
import { skipPreview } from "../../support/engine/skip-preview.ts";

const root = join(import.meta.dirname, "../../..");

describeLong("App data, with Pulumi and a real API server", () => {
  let stack: RealStack;

  beforeEach(async () => {
    stack = await RealStack.start();
  });

  afterEach(() => stack.stop());

  dataScenarios(() => stack);

  for (const engine of ["objects", "set"] as const) {
    it(`is listed in the preview of the "${engine}" engine`, async () => {
      const preview = (program: Program, ...flags: readonly string[]) =>
        stack.run(["preview", ...flags], program);
      const items: readonly Item[] = [{ name: "settings", kind: "settings" }];
      assert.ok((await stack.up(shop({ engine }))).isOk);
      const before = await dataIn(stack.client);

      const unchanged = await preview(shop({ engine }), "--expect-no-changes");
      const refused = await preview(shop({ engine, items }));
      const allowed = await preview(shop({ engine, items, allowRemoval: true }));
      const removed = await preview({ cluster: { name: "edge" }, workloads: [] });

      assert.ok(unchanged.isOk, unchanged.output);
      assert.ok(!refused.isOk && allowed.isOk, `${refused.output}${allowed.output}`);
      assert.match(
        refused.output,
        /Database shop\/db: it would be deleted, with PersistentVolumeClaim shop\/db-1/u,
      );
      assert.match(allowed.output, /Database shop\/db is deleted, with PersistentVolumeClaim shop\/db-1/u);
      assert.match(removed.output, /Database shop\/db.* PersistentVolumeClaim shop\/db-1/u);
      assert.deepEqual(await dataIn(stack.client), before);
    });

    it(`keeps its namespace in a rename with the "${engine}" engine, if it has a fixed node port`, async () => {
      const spec = { type: "NodePort", ports: [{ port: 80, nodePort: 30_080 }] };
      const objects = [{ apiVersion: "v1", kind: "Service", metadata: { name: "site" }, spec }];
      const app = { engine, items: [], objects };
      const created = await stack.up(shop(app));
      assert.ok(created.isOk, created.output);

      const moved = await stack.run(["preview"], shop({ ...app, name: "store" }));
      const kept = await stack.up(shop({ ...app, name: "store", namespace: "shop" }));

      assert.ok(!moved.isOk, moved.output);
      assert.match(
        moved.output,
        /node port 30080 belongs to Service "site".*namespace: \{ name: "shop" \}/su,
      );
      assert.ok(kept.isOk, kept.output);
      assert.ok(await stack.client.find("/api/v1/namespaces/shop/services/site"));
    });

    it(`stays with a Postgres that the "${engine}" engine removes, until it says whenDeleted: "Delete"`, async () => {
      const db: Item = { name: "db", kind: "postgres" };
      const deploy = async (...items: readonly Item[]): Promise<readonly number[]> => {
        const { isOk, output } = await stack.up(
          shop({ engine, items: [{ name: "settings", kind: "settings" }, ...items] }),
        );
        assert.ok(isOk, output);
        const kinds = ["postgres", "claims", "objectStores", "scheduledBackups"] as const;
        return await Promise.all(kinds.map(async (kind) => (await list(stack.client, kind)).length));
      };
      await installPostgres(stack.client);
      assert.deepEqual(await deploy(db), [1, 1, 1, 1]);
      const before = await dataIn(stack.client);

      assert.deepEqual(await deploy(), [1, 1, 1, 0]);
      assert.deepEqual(await deploy(db), [1, 1, 1, 1]);
      assert.ok((await stack.destroy()).isOk);
      assert.deepEqual(await deploy(db), [1, 1, 1, 1]);
      assert.deepEqual(await deploy({ ...db, whenDeleted: "Delete" }), [1, 1, 1, 1]);
      assert.deepEqual(await dataIn(stack.client), before);

      assert.deepEqual(await deploy(), [0, 0, 0, 0]);
    }).timeout(600_000);
  }

  it("is protected in an inline program of the Automation API", async () => {
    const inline = (program: Program) =>
      stack.during(
        runCommand(process.execPath, [join(root, programFolder, "inline.ts")], {
          env: { ...stack.env, TEST_PROGRAM: JSON.stringify(program) },
        }),
      );
    assert.ok((await stack.up(shop({ engine: "objects" }))).isOk);
    const before = await dataIn(stack.client);

    const dropped = await inline(shop({ engine: "objects", items: [] }));
    const removed = await inline({ cluster: { name: "edge" }, workloads: [] });

    for (const { isOk, output } of [dropped, removed])
      assert.ok(!isOk && output.includes("KEELSON_REMOVAL_REFUSED"), output);
    assert.deepEqual(await dataIn(stack.client), before);
  });

  it("is protected in a stack created by a0f5108, which is updated without replacements", async () => {
    const scratch: Item = { name: "cache", kind: "volume", whenDeleted: "Delete" };
    const stateful: Item = { name: "queue", kind: "stateful" };
    const program = (cluster: Program["cluster"], items: readonly Item[]): Program => ({
      cluster,
      workloads: (["objects", "set"] as const).map((engine) => ({ name: engine, engine, items })),
    });
    const items: readonly Item[] = [scratch, stateful, { name: "db", kind: "database" }];
    const earlier = await sourcesOf("a0f5108", [
      programFolder,
      "test/support/data",
      "test/support/delivery/objects.ts",
    ]);
    const made = await stack.run(
      [
        "up",
        "--yes",
        skipPreview({ because: "the preview of an earlier release cannot be fixed any more" }),
        "-C",
        join(earlier, programFolder),
      ],
      program({ name: "edge" }, items),
    );
    await rm(earlier, { recursive: true });
    assert.ok(made.isOk, made.output);
    const before = await dataIn(stack.client);

    const dropped = await stack.run(["preview"], program({ name: "edge" }, [scratch, stateful]));
    const renamed = await stack.run(["preview"], program({ name: "core" }, items));
    const updated = await stack.up(program({ name: "edge" }, items));
    const settled = await stack.run(["preview", "--expect-no-changes"], program({ name: "edge" }, items));

    assert.match(dropped.output, /Database objects\/db: it would be deleted/u);
    for (const label of ["edge/objects", "edge/set"])
      assert.match(renamed.output, new RegExp(`${label}: cluster "core" is`, "u"));
    assert.ok(updated.isOk && settled.isOk, `${updated.output}${settled.output}`);
    assert.doesNotMatch(updated.output, /\d+ (deleted|replaced)/u);
    assert.deepEqual(await dataIn(stack.client), before);
  });
});

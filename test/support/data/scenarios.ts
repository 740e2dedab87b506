import assert from "node:assert/strict";
import type { TargetCluster } from "../../../delivery/index.ts";
import { dataIn, list } from "./controllers.ts";
import type { App, Item, Program } from "./program.ts";

export interface Outcome {
  readonly isOk: boolean;
  /** Warnings and errors. */
  readonly output: string;
}

/** A stack on a cluster whose controllers create and collect claims. */
export interface DataStack {
  readonly client: TargetCluster["client"];
  /** Skips the preview, so that only the deletion guard can prevent a deletion. */
  up(program: Program): Promise<Outcome>;
  destroy(): Promise<Outcome>;
  forget(urn: string): Promise<void>;
}

const database: Item = { name: "db", kind: "database" };
const files: Item = { name: "files", kind: "claim" };
const operator: Item = { name: "crd", kind: "operator" };
const settings: Item = { name: "settings", kind: "settings" };
const uploads: Item = { name: "uploads", kind: "volume" };

/** A program with one Workload, "shop". */
export function shop(
  app: Partial<App> & Pick<App, "engine">,
  cluster: Program["cluster"] = { name: "edge" },
): Program {
  return { cluster, workloads: [{ name: "shop", items: [settings, database, files], ...app }] };
}

const nothing: Program = { cluster: { name: "edge" }, workloads: [] };

/** Tests for changes to programs that hold data. `current` returns the stack of the running test. */
export function dataScenarios(current: () => DataStack): void {
  const steps = stepsOn(current);
  for (const engine of ["objects", "set"] as const) {
    describe(`with the engine "${engine}"`, () => {
      removals(steps, engine);
      renames(steps, engine);
      sharedNamespaces(steps, engine);
    });
  }
  ofObjects(steps);
  ofSets(steps);
  betweenApps(steps, current);
}

type Steps = ReturnType<typeof stepsOn>;

function stepsOn(current: () => DataStack) {
  const data = async (): Promise<readonly string[]> =>
    [...(await dataIn(current().client)).values()].toSorted();
  /** Runs a program, or `destroy`, and checks that everything that held data or settings is still the same object. */
  const harmless = async (program: Program | "destroy"): Promise<Outcome> => {
    const { client } = current();
    const before = await dataIn(client);
    const outcome = await (program === "destroy" ? current().destroy() : current().up(program));
    const after = await dataIn(client);
    assert.deepEqual(
      [...before].filter(([uid]) => !after.has(uid)),
      [],
      outcome.output,
    );
    return outcome;
  };
  const passed = ({ isOk, output }: Outcome): string => (assert.ok(isOk, output), output);
  return {
    data,
    up: async (program: Program) => passed(await current().up(program)),
    destroy: async () => passed(await current().destroy()),
    keeps: async (program: Program | "destroy") => passed(await harmless(program)),
    refuses: async (program: Program | "destroy", reason: RegExp): Promise<string> => {
      const { isOk, output } = await harmless(program);
      assert.ok(!isOk, output);
      assert.match(output, reason);
      return output;
    },
    /** Runs the command that an error message suggests. */
    follow: (output: string) =>
      current().forget(/state delete --target-dependents '?([^'`]+)/u.exec(output)?.[1] ?? ""),
    hasSettings: async () =>
      (await list(current().client, "configMaps")).some(({ metadata }) => metadata.name === "settings"),
  };
}

function removals({ up, keeps, refuses, destroy, data }: Steps, engine: App["engine"]): void {
  it("refuses to delete a claim, its owner or a CRD in use, until allowRemoval is set", async () => {
    await up(shop({ engine, items: [settings, database, files, operator] }));
    const edited = { engine, items: [settings, { ...database, name: "orders" }] };

    const output = await refuses(
      shop(edited),
      /Database shop\/db: it would be deleted, with PersistentVolumeClaim shop\/db-1 \[KEELSON_REMOVAL_REFUSED\]/u,
    );
    assert.match(output, /PersistentVolumeClaim shop\/files: it would be deleted, with its data/u);
    assert.match(
      output,
      /widgets.example.org: it would be deleted, with example.org\/Widget default\/theirs/u,
    );

    await up(shop({ ...edited, allowRemoval: true }));
    assert.deepEqual(await data(), ["shop/orders-1"]);
  });

  it('deletes what says whenDeleted: "Delete", and never a retained claim', async () => {
    const scratch: readonly Item[] = [
      { name: "cache", kind: "volume", whenDeleted: "Delete" },
      { name: "queue", kind: "stateful", whenDeleted: "Delete" },
    ];
    await up(shop({ engine, items: [uploads, ...scratch] }));

    await up(shop({ engine, items: [uploads] }));
    assert.deepEqual(await data(), ["shop/uploads"]);

    await up(shop({ engine, items: [uploads], allowRemoval: true }));
    await keeps(nothing);
  });

  it("deletes the data with a cluster that the stack destroys, and refuses to rename that cluster", async () => {
    await up(shop({ engine }, { name: "edge", isOwn: true }));

    const renamed = shop({ engine, items: [settings], namespace: "store" }, { name: "core", isOwn: true });
    await refuses(
      renamed,
      engine === "set"
        ? /KEELSON_REMOVAL_REFUSED/u
        : /Cluster "edge" would be destroyed and "core" created empty/u,
    );

    await destroy();
    assert.deepEqual(await data(), []);
  });
}

function renames({ up, keeps, refuses, follow, hasSettings }: Steps, engine: App["engine"]): void {
  it("refuses to rename an ExistingCluster, until clusterId keeps its identity", async () => {
    await up(shop({ engine }));

    await refuses(
      shop({ engine }, { name: "core" }),
      /ExistingCluster, keep its old identity with clusterId: "edge"/u,
    );
    await keeps(shop({ engine }, { name: "core", clusterId: "edge" }));
    await refuses(shop({ engine }, { name: "core", clusterId: "other" }), /clusterId: "edge"/u);

    assert.ok(await hasSettings());
  });

  it("keeps the objects of a Workload that gets another parent or another name", async () => {
    const items = [settings, database, files, operator];
    await up(shop({ engine, items }));

    await keeps(shop({ engine, items, isNested: true }));
    await keeps(shop({ engine, items, name: "store", namespace: "shop" }));

    assert.ok(await hasSettings());
  });

  it("refuses another engine, and advises a command that keeps the objects", async () => {
    await up(shop({ engine }));
    const other = shop({ engine: engine === "set" ? "objects" : "set", adopts: true });

    const output = await refuses(other, new RegExp(`engine was changed from "${engine}"`, "u"));
    if (engine === "set") {
      await follow(output);
      await keeps(other);
    } else assert.match(output, /`keelson migrate shop --stack \S+`/u);

    assert.ok(await hasSettings());
  });
}

function sharedNamespaces({ up, refuses, destroy, hasSettings }: Steps, engine: App["engine"]): void {
  const guest: App = { name: "billing", engine, namespace: "shop", borrows: true, items: [settings] };
  const share = async (by: App["engine"]): Promise<void> => {
    const alone = shop({ engine: by, items: [], allowRemoval: true });
    await up(alone);
    await up({ ...alone, workloads: [...alone.workloads, guest] });
  };

  it("outlives the set that created its Namespace", async () => {
    await share("set");

    const output = await up({ ...nothing, workloads: [guest] });

    assert.match(output, /Namespace shop: it stays in the cluster, .* of app "shop\/keelson-billing"/u);
    assert.ok(await hasSettings());
  });

  it("lets a Workload of objects delete its Namespace only if both are removed", async () => {
    await share("objects");

    await refuses(
      { ...nothing, workloads: [guest] },
      /of app "shop\/keelson-billing".*\n.*first remove the other/u,
    );
    assert.ok(await hasSettings());

    await up(nothing);
    await share("objects");
    await destroy();
    assert.ok(!(await hasSettings()));
  });
}

function ofObjects({ up, keeps, refuses, follow, destroy, data }: Steps): void {
  const engine = "objects";

  it("refuses to remove or destroy a Workload of objects with data, until it has run with allowRemoval", async () => {
    await up(shop({ engine }));

    await refuses(
      nothing,
      /Cannot remove "edge\/shop".*Namespace shop: it would be deleted, with PersistentVolumeClaim/su,
    );
    await refuses("destroy", /Database shop\/db: it would be deleted/u);

    await up(shop({ engine, allowRemoval: true }));
    await destroy();
    assert.deepEqual(await data(), []);
  });

  it("refuses a change that replaces a claim, also if only the old program allowed it", async () => {
    const cache: Item = { name: "cache", kind: "volume", whenDeleted: "Delete" };
    await up(shop({ engine, items: [files, cache] }));

    const items: readonly Item[] = [
      { ...files, storageClass: "fast" },
      { ...cache, storageClass: "fast", whenDeleted: "Retain" },
    ];
    const output = await refuses(
      shop({ engine, items }),
      /shop\/files: it would be deleted.*\n.*Undo the change/u,
    );

    assert.match(output, /an annotation retains PersistentVolumeClaim shop\/cache/u);
  });

  it("does not let allowRemoval delete the Namespace of a claim that an earlier run retained", async () => {
    await up(shop({ engine, items: [settings, uploads] }));
    await keeps(shop({ engine, items: [settings], allowRemoval: true }));

    await refuses("destroy", /an annotation retains PersistentVolumeClaim shop\/uploads/u);
    await follow(await refuses(nothing, /an annotation retains/u));

    await keeps(nothing);
  });

  it("keeps an object that moves to another Workload", async () => {
    const both = (first: readonly Item[], second: readonly Item[]): Program => ({
      cluster: { name: "edge" },
      workloads: [
        { name: "shop", engine, items: first },
        { name: "store", engine, namespace: "shop", items: second },
      ],
    });
    await up(both([settings, database], []));

    await keeps(both([settings], [database]));

    const alone = shop({ engine, name: "store", namespace: "shop", items: [database] });
    await follow(
      await refuses(
        alone,
        /Namespace shop: this object has moved to workload "store", but .* would delete it/u,
      ),
    );
    await keeps(alone);
  });
}

function ofSets({ up, keeps, refuses, hasSettings, data }: Steps): void {
  const engine = "set";
  const items = [settings, database, files, operator];

  for (const isOwn of [false, true]) {
    it(`leaves the data and the CRD in use of a removed set in ${isOwn ? "the stack's own" : "an existing"} cluster`, async () => {
      const cluster = { name: "edge", isOwn };
      await up(shop({ engine, items }, cluster));

      const output = await keeps({ cluster, workloads: [] });

      assert.match(
        output,
        /widgets.example.org: it stays in the cluster, because deleting it would delete example.org\/Widget default\/theirs/u,
      );
      assert.ok(!(await hasSettings()));
    });
  }

  it("refuses to prune a member that moves to a Workload of objects", async () => {
    const cache: Item = { name: "cache", kind: "volume", whenDeleted: "Delete" };
    await up(shop({ engine, items: [settings, cache] }));
    const { cluster, workloads } = shop({ engine, items: [settings] });
    const store: App = { name: "store", engine: "objects", namespace: "shop", items: [cache] };

    // The second run finds the object in the state of both.
    for (const _ of [1, 2])
      await refuses(
        { cluster, workloads: [...workloads, store] },
        /shop\/cache: this object has moved to workload "store", but .* would delete it/u,
      );
  });

  it("leaves the data behind when a set moves to another namespace", async () => {
    const cluster = { name: "edge", isOwn: true };
    await up(shop({ engine }, cluster));

    assert.match(
      await keeps(shop({ engine, namespace: "store" }, cluster)),
      /shop\/files stays in the cluster/u,
    );
  });

  it("names and deletes the data of a removed set that has run with allowRemoval", async () => {
    await up(shop({ engine, items, allowRemoval: true }));

    assert.match(await up(nothing), /Database shop\/db is deleted, with PersistentVolumeClaim shop\/db-1/u);

    assert.deepEqual(await data(), []);
  });
}

function betweenApps({ up, keeps, destroy, data }: Steps, current: () => DataStack): void {
  const cluster = { name: "edge" };

  it("merges a Workload into one that exists", async () => {
    const into = (items: readonly Item[]): App => ({ name: "shop", engine: "objects", items });
    const from: App = {
      name: "store",
      engine: "objects",
      namespace: "shop",
      borrows: true,
      items: [database],
    };
    await up({ cluster, workloads: [into([settings])] });
    await up({ cluster, workloads: [into([settings]), from] });

    await keeps({ cluster, workloads: [into([settings, database])] });
  });

  for (const engine of ["objects", "set"] as const) {
    it(`destroys a CRD together with another Workload of the engine "${engine}" that has its instances`, async () => {
      const owner: App = { name: "operator", engine: "objects", items: [operator] };
      await up({ cluster, workloads: [owner] });
      await up({
        cluster,
        workloads: [owner, { name: "shop", engine, items: [{ name: "ours", kind: "widget" }] }],
      });
      await current().client.request({
        method: "DELETE",
        path: "/apis/example.org/v1/namespaces/default/widgets/theirs",
      });

      await destroy();

      assert.deepEqual(await data(), []);
    });
  }

  it("leaves the data of a set whose guard was never created", async () => {
    const own = { name: "edge", isOwn: true };
    await up(shop({ engine: "set" }, own));
    await current().forget(
      `urn:pulumi:test::edited::keelson:index:Workload$keelson:index:DeletionGuard::edge/shop`,
    );

    await keeps({ cluster: own, workloads: [] });
  });

  it("refuses to replace the stack's own cluster under the same name", async () => {
    await up(shop({ engine: "objects" }, { name: "edge", isOwn: true }));
    const replaced = { name: "edge", isOwn: true, clusterId: "another" };

    // Another namespace, since one API server stands in for both clusters.
    const { isOk, output } = await current().up(shop({ engine: "objects", namespace: "store" }, replaced));

    assert.ok(!isOk, output);
    assert.match(output, /shop\/db-1.*\n.*Cluster "edge" would be replaced by an empty one/u);
  });
}

import assert from "node:assert/strict";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { type Chart, ApiObject } from "cdk8s";
import { openReleases } from "../../stacks/state/releases.ts";
import { accessRecord, recordPath } from "../../fleet/store/stack-records.ts";
import type { ValueRecord } from "../../stacks/provider/core/values.ts";
import { MemoryCluster } from "../support/kube/memory-cluster.ts";
import { MemoryStack } from "../support/engine/memory-stack.ts";
import { pickDefined } from "../../internal/validation/pick-defined.ts";

const settings = (chart: Chart): void => {
  const metadata = { name: "settings" };
  new ApiObject(chart, "settings", {
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata,
    data: { a: "b" },
  });
};

const web = (clusterIP: string) => (chart: Chart) => {
  const [metadata, spec] = [{ name: "web" }, { clusterIP, ports: [{ port: 80 }] }];
  new ApiObject(chart, "web", { apiVersion: "v1", kind: "Service", metadata, spec });
};

describe("Two stacks that share a release store", () => {
  let folder: string;
  let store: string;
  let before: string | undefined;
  /** One cluster for each stack; both stacks call theirs `cloud`. */
  let dev: MemoryCluster;
  let prod: MemoryCluster;

  beforeEach(async () => {
    before = process.env["KEELSON_STORE_KEY"];
    process.env["KEELSON_STORE_KEY"] = "0f".repeat(32);
    folder = await mkdtemp(join(tmpdir(), "keelson-two-stacks-"));
    store = pathToFileURL(folder).href;
    [dev, prod] = await Promise.all([MemoryCluster.start(), MemoryCluster.start()]);
  });

  afterEach(async () => {
    await Promise.all([dev.stop(), prod.stop()]);
    await rm(folder, { recursive: true, force: true });
    if (before === undefined) delete process.env["KEELSON_STORE_KEY"];
    else process.env["KEELSON_STORE_KEY"] = before;
  });

  const stackOf = (project: string, stack: string, cluster: MemoryCluster, app = settings): MemoryStack =>
    new MemoryStack(project, stack, {
      workload: "shop",
      clusters: { cloud: cluster.kubeconfig },
      args: { app, namespace: { name: "shop", create: false }, set: { store } },
    });

  for (const [title, first, second] of [
    ["stacks of one project", "shop/dev", "shop/prod"],
    ["projects with stacks of one name", "trial/main", "shop/main"],
    ["names that differ in the case of a letter", "shop/Prod", "shop/prod"],
  ] as const) {
    it(`destroys what is on the stack's own cluster: ${title}`, async () => {
      const [one, two] = [first, second].map((name, index) => {
        const [project = "", stack = ""] = name.split("/");
        return stackOf(project, stack, index === 0 ? dev : prod);
      });
      await one!.run();
      await two!.run();
      const held = [...prod.objects];

      await one!.destroy();

      assert.deepEqual([...dev.objects.keys()], []);
      assert.deepEqual([...prod.objects], held);
    });
  }

  describe("and a state of keelson 0.1.0, whose stored kubeconfig is that of the last stack", () => {
    /** Turns a stack into what the first release would have left of it. */
    const age = async (stack: MemoryStack, last: MemoryCluster): Promise<void> => {
      const releases = await openReleases(store);
      await releases.writeRecord(accessRecord("cloud"), { name: "cloud", kubeconfig: last.kubeconfig });
      const inventory = (stack.stack === "dev" ? dev : prod).objects.get(
        "/api/v1/namespaces/shop/secrets/keelson-shop",
      );
      Reflect.deleteProperty(inventory?.metadata.annotations ?? {}, "keelson.dev/owner");
      for (const [name, { id: setId, inputs, outputs }] of stack.state) {
        const older = pickDefined(inputs as ValueRecord, ["cluster", "clusterId", "release", "inventory"]);
        const kept = pickDefined(outputs as ValueRecord, ["applied", "version", "services", "pending"]);
        stack.state.set(name, { id: setId, inputs: { ...older, store }, outputs: kept });
      }
    };

    for (const [title, ofDev, ofProd] of [
      ["another release", settings, web("10.96.0.7")],
      ["the same release, whose Service has another address", web("10.96.0.9"), web("10.96.0.7")],
    ] as const) {
      it(`refuses to destroy ${title}`, async () => {
        const [one, two] = [stackOf("shop", "dev", dev, ofDev), stackOf("shop", "prod", prod, ofProd)];
        await one.run();
        await two.run();
        await age(one, prod);
        await age(two, prod);

        await assert.rejects(one.destroy(), { message: /same name but different contents/ });

        assert.ok(prod.objects.size > 0);
        await one.run();
        await one.destroy();
        assert.deepEqual([...dev.objects.keys()], []);
        assert.ok(prod.objects.size > 0);
      });
    }

    for (const [title, isUpdated, message] of [
      ["and nothing tells the clusters apart", false, /may belong to that stack/],
      ["and is recorded as its owner", true, /belongs to stack "shop\/prod"/],
    ] as const) {
      it(`refuses where another stack has the same set, ${title}`, async () => {
        const [one, two] = [stackOf("shop", "dev", dev), stackOf("shop", "prod", prod)];
        await one.run();
        await two.run();
        await age(one, prod);
        if (!isUpdated) {
          await age(two, prod);
          const cloud = { clusterId: "cloud", inventory: { name: "keelson-shop", namespace: "shop" } };
          await (
            await openReleases(store)
          ).writeRecord(recordPath("shop/prod", "apps", "shop"), { version: 2, clusters: { cloud } });
        }

        await assert.rejects(one.destroy(), { message });

        assert.ok(prod.objects.size > 0);
      });
    }

    it("destroys if the stored kubeconfig is the stack's own", async () => {
      const one = stackOf("shop", "dev", dev, web("10.96.0.9"));
      await one.run();
      await age(one, dev);

      await one.destroy();

      assert.deepEqual([...dev.objects.keys()], []);
    });
  });
});

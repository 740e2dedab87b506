import assert from "node:assert/strict";
import type { Call } from "../../../../stacks/provider/core/resource.ts";
import { poolDrain } from "../../../../stacks/provider/resources/pool-drain.ts";
import { reveal, type ValueRecord } from "../../../../stacks/provider/core/values.ts";
import { startApiServer } from "../../../support/kube/api-server.ts";
import { FakeCluster, fakeNode, fakeVolume } from "../../../support/kube/fake-cluster.ts";
import { Harness, type State, storedFacts } from "../support/harness.ts";

describe("the deletion of a PoolDrain", () => {
  /** What is asked of a cluster with these nodes, whose pools are their first letters, and what is warned of. */
  async function end(names: readonly string[], status = 200): Promise<readonly string[]> {
    let looks = 0;
    const nodes = (): object[] =>
      names.map((name) => ({
        metadata: { name, labels: { pool: name[0] } },
        spec: { taints: [{ key: name === "system" ? "CriticalAddonsOnly" : "batch", effect: "NoSchedule" }] },
        status: {
          conditions: [{ type: "Ready", status: name === "late" && ++looks < 3 ? "False" : "True" }],
        },
      }));
    const said: string[] = [];
    const server = await startApiServer(({ method, path, query }) => {
      if (method === "PATCH") said.push(`cordon ${path.slice(-2)}`);
      if (path.endsWith("/pods"))
        said.push(`drain ${/nodeName=(\w+)/.exec(query["fieldSelector"] ?? "")?.[1] ?? ""}`);
      return { status, body: { items: path === "/api/v1/nodes" ? nodes() : [] } };
    });
    const call = {
      operation: { signal: new AbortController().signal },
      warn: (line: string) => said.push(line),
    };
    const inputs = { kubeconfig: server.kubeconfig, label: "pool", pool: "a" };
    await poolDrain
      .delete(call as unknown as Call, { id: "a", inputs, lastCompleted: inputs, outputs: {} })
      .finally(() => void server.stop());
    return [...new Set(said)];
  }

  it("cordons all nodes of its pool before it drains one, and no others", async () => {
    assert.deepEqual(await end(["a1", "b1", "a2"]), ["cordon a1", "cordon a2", "drain a1", "drain a2"]);
  });

  it("waits for a successor that is not Ready yet", async () => {
    assert.deepEqual(await end(["a1", "late"]), ["cordon a1", "drain a1"]);
  });

  it("leaves pods that have nowhere to go", async () => {
    assert.deepEqual(await end(["a1", "a2", "system"]), []);
  });

  it("warns and lets the pool go if the API refuses", async () => {
    assert.match((await end(["a1", "b1"], 400)).join(), /^Node pool "a" is deleted without a full drain/);
  });
});

describe("a managed pool with a local volume", () => {
  let api: FakeCluster;
  let harness: Harness;
  const refusal =
    /PersistentVolume "pv-data": holds the data of claim shop\/data on the disk of node "a1".*drain.force/s;
  const inputs = (more: object = {}): ValueRecord => ({
    kubeconfig: api.kubeconfig,
    label: "pool",
    pool: "a",
    pools: ["db"],
    ...more,
  });
  const state = (more: object = {}): State => ({ id: "a", inputs: inputs(more), outputs: {} });
  const force = { drain: { force: true } };

  beforeEach(async () => {
    api = await FakeCluster.start([
      fakeNode("a1", { metadata: { labels: { pool: "a", "keelson.dev/pool": "db" } } }),
    ]);
    api.lists["persistentvolumes"] = [fakeVolume("data", "a1")];
    harness = await Harness.start();
  });

  afterEach(async () => {
    harness.stop();
    await api.stop();
  });

  it("is removed only with drain.force", async () => {
    await assert.rejects(harness.delete("PoolDrain", state()), refusal);

    await harness.delete("PoolDrain", state(force));
    assert.match(
      harness.notes.join(),
      /data will be lost because drain.force is set: PersistentVolume "pv-data"/,
    );
  });

  it("is named in the preview of its replacement", async () => {
    await harness.read("PoolDrain", state());

    await assert.rejects(harness.create("PoolDrain", inputs({ pool: "b" }), { preview: true }), refusal);
    await harness.create("PoolDrain", inputs({ pool: "b", ...force }), { preview: true });
  });

  it("is named in the preview of its rename, and of its removal", async () => {
    const other = inputs({ pool: "b", pools: ["web"] });
    const before = { ...state({ pool: "b", pools: ["db", "web"] }), id: "b" };
    await harness.check("PoolDrain", other);

    await assert.rejects(harness.create("PoolDrain", other, { preview: true }), refusal);
    assert.notDeepEqual((await harness.diff("PoolDrain", before, other)).properties, []);
    await assert.rejects(harness.update("PoolDrain", before, other, true), refusal);
  });

  it("passes the preview of its removal with the drain.force of the state, in a run that reads nothing", async () => {
    const { outputs } = await harness.create("PoolDrain", inputs(force));
    const other = inputs({ pool: "b", pools: ["web"] });
    await harness.check("PoolDrain", other, {
      facts: { others: [storedFacts("PoolDrain", reveal(outputs) as object)] },
    });

    await harness.create("PoolDrain", other, { preview: true });

    assert.match(harness.notes.join(), /data will be lost because drain.force is set/);
  });

  it("is no obstacle to another pool that is added", async () => {
    await harness.create("PoolDrain", inputs({ pool: "b", pools: ["db", "web"] }), { preview: true });
  });
});

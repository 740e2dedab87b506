import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { SharedSubjects } from "../../../stacks/provider/core/declared-subjects.ts";
import { type Copy, replacementPolicies } from "../../../stacks/provider/replacement-policies.ts";
import { Replacements } from "../../../stacks/provider/replacement.ts";
import { resources } from "../../../stacks/provider/resources/index.ts";
import { consultedTypes } from "../../../stacks/provider/core/stack-facts.ts";
import { unknown, type Value } from "../../../stacks/provider/core/values.ts";
import { Harness, type State, storedFacts, urnOf } from "./support/harness.ts";
import { clusterHosts, controlPlane, identity, worker } from "./support/inputs.ts";

describe("the replacement of a resource", () => {
  const machine = { name: "m1", fleet: "test" };
  const running = storedFacts("ControlPlane", { kubeconfig: "admin" });
  const stateOf = (inputs: Value): State => ({ id: "m1", inputs, outputs: {} });
  let harness: Harness;
  const hasCalled = (name: string): boolean => harness.world.calls.some((call) => call.includes(name));

  beforeEach(async () => {
    harness = await Harness.start();
  });

  afterEach(() => {
    harness.stop();
  });

  it("has a policy for every type, and the facts that the policy needs", () => {
    assert.deepEqual(Object.keys(replacementPolicies).sort(), resources.map(({ type }) => type).sort());
    for (const [type, { onReplace }] of Object.entries(replacementPolicies))
      assert.ok(onReplace === "reapply" || consultedTypes(type) !== undefined, type);
  });

  for (const [type, inputs, outputs] of [
    ["ClusterIdentity", identity(), {}],
    ["ClusterHosts", clusterHosts(), {}],
    ["ControlPlane", controlPlane(), running.outputs],
    ["LocalMachine", machine, { address: "10.0.0.11" }],
    ["SshKey", { name: "east-login" }, {}],
  ] as const)
    it(`is refused in Check for the ${type} of a running cluster, although nothing was read`, async () => {
      const facts = { own: storedFacts(type, outputs), others: [running] };

      assert.deepEqual(await harness.check(type, inputs, { facts, olds: inputs }), []);
      await assert.rejects(
        harness.check(type, inputs, { facts }),
        /Cannot replace .*KEELSON_REMOVAL_REFUSED/,
      );
    });

  it("is not refused for a machine that a read has found gone", async () => {
    await harness.read("LocalMachine", stateOf(machine));
    const own = storedFacts("LocalMachine", { address: "10.0.0.11" });

    assert.deepEqual(await harness.check("LocalMachine", machine, { facts: { own } }), []);
  });

  it("resets the hosts of a cluster that never started only if its identity changes", async () => {
    const facts = { own: storedFacts("ClusterHosts"), others: [storedFacts("ControlPlane")] };
    await harness.check("ClusterHosts", clusterHosts(), { facts });

    await harness.delete("ClusterHosts", stateOf(clusterHosts()));
    assert.ok(!hasCalled("resetHosts"));
    await harness.delete("ClusterHosts", stateOf({ ...clusterHosts(), clusterId: "east-former" }));
    assert.ok(hasCalled("resetHosts"));
  });

  it("gives replaceOnChanges no reason to delete the hosts ahead of a machine", async () => {
    const wanted = { ...clusterHosts(), hosts: unknown };

    assert.deepEqual((await harness.diff("ClusterHosts", stateOf(clusterHosts()), wanted)).properties, []);
  });

  it("spares what the program declares under another URN", async () => {
    await harness.check("LocalMachine", machine, { olds: machine, urn: `${urnOf("LocalMachine")}-moved` });

    await harness.delete("LocalMachine", stateOf(machine));

    assert.deepEqual(harness.world.changes, []);
  });

  it("spares a declared set and its guard, and deletes both if the set moves", () => {
    const copyOf = (name: string, inputs: object): Copy => ({
      urn: urnOf(name),
      resource: resources.find(({ type }) => type === `keelson:index:${name}`)!,
      inputs,
    });
    const setIn = (namespace: string): Copy =>
      copyOf("AppliedSet", { clusterId: "east", inventory: { name: "shop", namespace } });
    const withGuard = (set: Copy): Copy[] => [
      set,
      copyOf("DeletionGuard", { set: set.resource.id(set.inputs) }),
    ];
    const replacements = new Replacements(new Set());

    replacements.declare(setIn("new"));

    const copies = [...withGuard(setIn("new")), ...withGuard(setIn("old"))];
    assert.deepEqual(
      copies.map((copy) => replacements.isStillDeclared(copy)),
      [true, true, false, false],
    );
  });

  it("shares what is declared with the other providers of the run, and with no other run", () => {
    const engine = randomUUID();
    const subjects = new SharedSubjects(engine);

    subjects.add("shop");
    const seen = [engine, randomUUID()].map((each) => new SharedSubjects(each).has("shop"));
    subjects.close();

    assert.deepEqual(seen, [true, false]);
    assert.ok(!new SharedSubjects(engine).has("shop"));
  });

  describe("for a worker", () => {
    const facts = { own: storedFacts("WorkerNode") };

    it("previews the removal, although nothing was read", async () => {
      await harness.check("WorkerNode", worker(), { facts });
      await harness.create("WorkerNode", worker(), { preview: true });

      assert.ok(hasCalled("removeWorker"));
    });

    it("removes the node before it joins again", async () => {
      await harness.check("WorkerNode", worker(), { facts, olds: worker() });
      await harness.check("WorkerNode", worker(), { facts });
      await harness.delete("WorkerNode", stateOf(worker()));

      assert.ok(hasCalled("removeWorker"));
    });

    it("does not remove a node that has just joined", async () => {
      await harness.check("WorkerNode", worker(), { facts });
      await harness.create("WorkerNode", worker());
      await harness.delete("WorkerNode", stateOf(worker()));

      assert.ok(!hasCalled("removeWorker"));
    });

    it("does not remove the node when a later run deletes the old copy", async () => {
      await harness.check("WorkerNode", worker(), { facts, olds: worker() });
      await harness.delete("WorkerNode", stateOf(worker()));

      assert.ok(!hasCalled("removeWorker"));
    });
  });

  describe("for a control plane's cloud machine that is deleted first", () => {
    const release = (count: number): Promise<void> =>
      harness.delete(
        "FirstBoot",
        stateOf({ machine: "1", connection: {}, etcd: { cluster: "east", count } }),
      );

    it("is refused for the only one", () => assert.rejects(release(1), /the only control plane machine/));

    it("is allowed for one of three in a run", async () => {
      await release(3);
      await assert.rejects(release(3), /2 of the 3 control plane machines/);
    });
  });
});

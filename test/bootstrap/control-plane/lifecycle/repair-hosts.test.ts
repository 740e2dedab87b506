import assert from "node:assert/strict";
import { faults, reachableFaults } from "../../../support/bootstrap/control-plane-faults.ts";
import { scriptVariable } from "../../../support/bootstrap/script-variables.ts";
import { SimulatedControlPlane } from "../../../support/bootstrap/simulated-control-plane.ts";

const three = ["cp1", "cp2", "cp3"];
const five = [...three, "cp4", "cp5"];
const damage = faults["its etcd database is damaged"];

describe("the repair of a control plane host", () => {
  let plane: SimulatedControlPlane;
  let hosts: readonly string[];

  async function start(names: readonly string[]): Promise<void> {
    hosts = names;
    plane = await SimulatedControlPlane.of(...names);
    await plane.run(names);
  }

  function repair(
    repairs: readonly string[],
    options: Parameters<SimulatedControlPlane["run"]>[1] = {},
    generation = "2",
  ): Promise<readonly string[]> {
    const generations = Object.fromEntries(repairs.map((name) => [name, generation]));
    return plane.run(hosts, {
      repairs,
      generations,
      established: hosts,
      onDeferred: () => undefined,
      ...options,
    });
  }

  const resetsOf = (name: string): readonly string[] =>
    plane
      .host(name)
      .ran.flatMap(({ command, stdin }) => (command.includes("keelson-run-reset") ? stdin : []));
  const removals = (intents: readonly string[]): readonly string[] =>
    intents.filter((intent) =>
      /etcd member|voting members|reset the host|delete the Node|: join /.test(intent),
    );

  const rows = Object.entries({ ...reachableFaults, "it is healthy": () => undefined });
  for (const [index, [fault, harm]] of rows.entries()) {
    const sick = three[index % 3]!;

    it(`rebuilds ${sick} once, as previewed, if ${fault}`, async () => {
      await start(three);
      harm(plane, sick);
      const before = plane.members();

      const previewed = await repair([sick], { preview: true });
      assert.deepEqual([plane.members(), resetsOf(sick)], [before, []]);
      const made = await repair([sick]);

      assert.ok(made.includes(`${sick}: reset the host, and keep its local volumes and snapshots`));
      assert.deepEqual(removals(made).toSorted(), removals(previewed).toSorted());
      assert.deepEqual(plane.members(), three);
      assert.deepEqual(await repair([sick]), []);
      assert.deepEqual(await plane.run(three), []);
      const kept = three.flatMap(resetsOf).map((script) => scriptVariable(script, "KEEPS_DATA"));
      assert.deepEqual(kept, ["true"]);
    });
  }

  it("resumes after an interruption at any step, and never costs the quorum", async () => {
    await start(three);
    await repair(["cp1"], {}, "first");
    const { steps } = plane;

    // Every step of the removal, and a sample of those of the join, which has its own tests.
    for (let dieAfter = 0; dieAfter < steps; dieAfter += dieAfter < 25 ? 1 : 15) {
      const generation = String(dieAfter);
      await assert.rejects(repair(["cp1"], { dieAfter }, generation));
      assert.ok(["cp2", "cp3"].every((name) => plane.members().includes(name)));

      await repair(["cp1"], {}, generation);

      assert.deepEqual([plane.members(), plane.host("cp1").facts.owner?.generation], [three, generation]);
    }
  });

  it("resets no host for a generation that is not new", async () => {
    await start(three);

    assert.deepEqual(await plane.run(three, { generations: { cp1: "2" } }), []);
  });

  it("rebuilds again for a generation that was reverted and set again", async () => {
    await start(three);
    await repair(["cp1"]);
    await plane.run(three, { generations: { cp1: "" } });

    await repair(["cp1"]);

    assert.equal(resetsOf("cp1").length, 2);
  });

  it("rebuilds two damaged hosts of five in one run", async () => {
    await start(five);
    for (const name of ["cp1", "cp4"]) damage(plane, name);

    const previewed = await repair(["cp1", "cp4"], { preview: true });
    const made = await repair(["cp1", "cp4"]);

    assert.deepEqual(removals(made).toSorted(), removals(previewed).toSorted());
    assert.deepEqual(plane.members(), five);
  });

  it("restarts the other members for a new setting only once the host is back", async () => {
    await start(three);
    damage(plane, "cp2");
    plane.settings = { etcd: { quotaBackendBytes: 3 * 1024 ** 3 } };

    const made = await repair(["cp2"]);

    const at = (text: string): number => made.findIndex((intent) => intent.includes(text));
    assert.ok(at("cp1: restart etcd") > at("cp2: join"), made.join("\n"));
  });

  const damaging =
    (...names: readonly string[]) =>
    (): void => {
      for (const name of names) damage(plane, name);
    };
  const refusals: readonly (readonly [
    string,
    readonly string[],
    readonly string[],
    () => unknown,
    RegExp,
  ])[] = [
    ["the only host", ["cp1"], ["cp1"], () => undefined, /no other reachable host has a copy/],
    ["two of three", three, ["cp1", "cp2"], () => undefined, /only 1 of 3 etcd members/],
    ["a healthy host beside a dead one", three, ["cp1"], () => plane.dead.add("cp2"), /only 1 of 3/],
    ["a healthy host beside a damaged one", three, ["cp1"], damaging("cp2"), /only 1 of 3/],
    [
      "a host beside one that is no member",
      three,
      ["cp1"],
      () => {
        plane.removeMember("cp2");
      },
      /only 1 of 3/,
    ],
    ["one of two damaged hosts", three, ["cp1"], damaging("cp1", "cp2"), /no quorum/],
    [
      "a host that could not join again",
      five,
      ["cp1"],
      () => plane.dead.add("cp2"),
      /add cp1 to etcd while "cp2" is down/,
    ],
  ];
  for (const [what, names, repairs, harm, message] of refusals) {
    it(`refuses ${what}, and changes nothing`, async () => {
      await start(names);
      harm();
      const before = [plane.members(), names.map((name) => plane.host(name).facts)];

      for (const preview of [true, false])
        await assert.rejects(repair(repairs, { preview }), { code: "KEELSON_QUORUM_LOST", message });

      assert.deepEqual([plane.members(), names.map((name) => plane.host(name).facts)], before);
    });
  }

  it("keeps the member if another one fails during the drain", async () => {
    await start(three);
    const onIntent = ({ what }: { readonly what: string }): void => {
      if (what.startsWith("drain")) damage(plane, "cp3");
    };

    await assert.rejects(repair(["cp1"], { onIntent }), { code: "KEELSON_QUORUM_LOST" });

    assert.deepEqual([plane.members(), resetsOf("cp1")], [["cp1", "cp2", "cp3 down"], []]);
  });

  it("keeps a node whose host would not pass the checks of a new one", async () => {
    await start(three);
    plane.host("cp1").changeMachine({ memoryMiB: 1000 });

    await assert.rejects(repair(["cp1"]), /KEELSON_HOST_TOO_SMALL/);

    assert.deepEqual([plane.members(), resetsOf("cp1")], [three, []]);
  });

  it("fails for a host that is off, so that the request is not forgotten", async () => {
    await start(three);
    plane.dead.add("cp1");

    await assert.rejects(repair(["cp1"]), { code: "KEELSON_HOST_UNREACHABLE" });
  });
});

import assert from "node:assert/strict";
import { reveal, Secret, type ValueRecord } from "../../../../stacks/provider/core/values.ts";
import type { ControlPlaneInputs } from "../../../../stacks/provider/cluster-rules/control-plane-properties.ts";
import { testCertificate } from "../support/fake-backend.ts";
import { Harness, openText } from "../support/harness.ts";
import { controlPlane } from "../support/inputs.ts";
import { ModelledControlPlane } from "../support/modelled-control-plane.ts";

const base = controlPlane();
const cluster = base["cluster"] as ValueRecord;
const identity = reveal(base["identity"] ?? null) as ValueRecord;
const host = (nodeName: string, last: number): ValueRecord => ({
  ...(base.hosts["cp1"] as ValueRecord),
  nodeName,
  nodeAddress: `10.0.0.${String(last)}`,
});
const three = { cp1: host("cp1", 11), cp2: host("cp2", 12), cp3: host("cp3", 13) };
const rotated = new Secret({
  ...identity,
  ca: { certificate: `\n${testCertificate}`, privateKey: "new-ca-key" },
});
const on = { clusterId: "hub-1", kubeconfig: "hub-kubeconfig" };
const hosted = { cluster: { ...cluster, hosted: { on: "hub", namespace: "east" } }, hosts: {}, on, pods: {} };
const forced = { force: true };

/** A change of the inputs. `from` is added to the usual inputs, and `to` to the result. */
type Edit = readonly [name: string, to: ValueRecord, from?: ValueRecord];

/** The type check fails here until a new input has a row. */
const edits: Record<keyof ControlPlaneInputs, readonly [Edit, ...Edit[]]> = {
  cluster: [
    ["an upgrade", { cluster: { ...cluster, kubernetes: "1.36.3" } }],
    [
      "a new endpoint",
      { cluster: { ...cluster, endpoint: { mode: "vip", host: "10.0.0.100", port: 6443 } } },
    ],
  ],
  clusterId: [["a replacement", { clusterId: "east-2" }]],
  identity: [
    ["a recovery key", { identity: new Secret({ ...identity, recovery: { key: "recovery-key" } }) }],
  ],
  hosts: [
    ["more hosts", { hosts: three }],
    ["fewer hosts", { hosts: base.hosts }, { hosts: three }],
    ["another host", { hosts: { cp2: three.cp2 } }],
    ["another address", { hosts: { cp1: host("cp1", 12) } }],
  ],
  generations: [["a repair", { generations: { cp1: 2 } }, { generations: {} }]],
  ahead: [["another node name", { ahead: { w1: host("new", 21) } }, { ahead: { w1: host("old", 21) } }]],
  drain: [["a forced removal", { hosts: base.hosts, drain: forced }, { hosts: three }]],
  hostDrains: [
    [
      "a removal with its own policy",
      { hosts: base.hosts, hostDrains: {} },
      { hosts: three, hostDrains: { cp2: forced } },
    ],
  ],
  windows: [
    [
      "a window",
      { windows: [{ from: "02:00", to: "04:00", timeZone: "UTC" }] },
      { cluster: { ...cluster, controlPlane: { schedulable: true } } },
    ],
  ],
  allowNewCluster: [["an empty cluster", { allowNewCluster: true }]],
  restore: [["a restore", { restore: { run: "1" } }]],
  keyGeneration: [["new CAs", { keyGeneration: 2, identity: rotated }]],
  secretGeneration: [["new secrets", { secretGeneration: 2 }]],
  on: [["a restored host cluster", { on: { ...on, restored: "1" } }, hosted]],
  pods: [["more replicas", { pods: { replicas: 3 } }, hosted]],
};

describe("a control plane after a failed update", () => {
  let harness: Harness;

  before(async () => {
    harness = await Harness.start();
  });

  after(() => {
    harness.stop();
  });

  async function running(...programs: readonly ValueRecord[]): Promise<ModelledControlPlane> {
    const plane = new ModelledControlPlane(harness);
    for (const inputs of programs) await plane.up(inputs);
    return plane;
  }

  /** Runs the program, and compares the result with that of runs that never failed. */
  async function assertRecovers(
    plane: ModelledControlPlane,
    inputs: ValueRecord,
    expected: ModelledControlPlane,
  ): Promise<void> {
    assert.notDeepEqual(await plane.diff(inputs), []);
    assert.equal(plane.read?.restore, undefined);

    await plane.up(inputs);

    const { hosts } = reveal(inputs) as ControlPlaneInputs;
    assert.deepEqual(plane.hosts, new Set(Object.values(hosts).map(({ nodeAddress }) => nodeAddress)));
    // A failed run may leave more nodes, establishes no host, and stores no kubeconfig for its CAs.
    const history = { leavingNodes: [], keepsFormer: false, established: [] };
    assert.deepEqual({ ...plane.applied, ...history }, { ...expected.applied, ...history });
    assert.partialDeepStrictEqual(plane.applied?.leavingNodes, expected.applied?.leavingNodes);
    assert.deepEqual(plane.outputs, expected.outputs);
    assert.deepEqual(await plane.diff(inputs), []);
  }

  for (const [input, rows] of Object.entries(edits)) {
    for (const [name, to, from] of rows) {
      const old: ValueRecord = { ...base, ...from };
      const next = { ...old, ...to };

      for (const failure of ["before", "after"] as const) {
        it(`${input}: retries ${name} that failed ${failure} taking effect`, async () => {
          assert.notDeepEqual(next[input], old[input]);
          const expected = await running(old, next);
          const plane = await running(old);

          await plane.up(next, failure);

          await plane.diff(next);
          assert.deepEqual(plane.read?.drains, expected.applied?.drains);
          await assertRecovers(plane, next, expected);
          if (expected.applied?.keepsFormer) assert.equal(plane.applied?.keepsFormer, true);
        });
      }

      for (const attempt of ["first", "second"]) {
        it(`${input}: reverts ${name} at the ${attempt} attempt`, async () => {
          const expected = await running(old, next, old);
          const plane = await running(old);

          await plane.up(next, "after");
          if (attempt === "second") await plane.up(old, "before");

          await assertRecovers(plane, old, expected);
        });
      }
    }
  }

  it("drains a removed host with its own policy, and the others with the current one", async () => {
    const plane = await running({ ...base, hosts: three, hostDrains: { cp2: { force: false } } });
    await plane.up(base, "before");

    await plane.up({ ...base, drain: forced });

    assert.deepEqual(plane.applied?.drains, { cp1: forced, cp2: { force: false }, cp3: forced });
  });

  it("stores each attempt once, as a secret", async () => {
    const plane = await running(base);
    const grown = { ...base, hosts: three };

    for (const inputs of [grown, base, grown, base, base]) await plane.up(inputs, "before");

    assert.deepEqual((plane.outputs["unfinished"] as ValueRecord)["earlier"], [reveal(grown)]);
    assert.doesNotMatch(openText(plane.state?.outputs ?? null), /10\.0\.0\.13|PRIVATE KEY/);
  });
});

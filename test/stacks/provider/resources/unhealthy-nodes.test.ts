import assert from "node:assert/strict";
import type { Intent } from "../../../../bootstrap/core/host/operation.ts";
import { joinsOf } from "../../../../bootstrap/nodes/drain/joins.ts";
import type { RemovalRequest } from "../../../../bootstrap/nodes/workers/remove-worker.ts";
import { type ErrorCode, errorCodes, KeelsonError } from "../../../../internal/errors.ts";
import type { ValueRecord } from "../../../../stacks/provider/core/values.ts";
import { Harness, type State } from "../support/harness.ts";
import { controlPlane, worker } from "../support/inputs.ts";
import { ModelledControlPlane } from "../support/modelled-control-plane.ts";

const type = "WorkerNode";
const withCluster = (change: ValueRecord): ValueRecord => ({
  ...worker(),
  cluster: { ...(worker()["cluster"] as ValueRecord), ...change },
});

describe("an unhealthy node", () => {
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
  });
  afterEach(() => {
    harness.stop();
  });

  describe("that is a worker", () => {
    const notReady: Intent = { host: "w1", kind: "wait", what: "wait until the Node is Ready" };
    const drifted: Intent = { host: "w1", what: "write a file" };
    const codes = Object.keys(errorCodes).filter((code) => code !== "KEELSON_ABORTED") as ErrorCode[];
    let created: State;

    beforeEach(async () => {
      created = { ...(await harness.create(type, worker())), inputs: worker() };
    });

    async function read(found: readonly Intent[], state = created): Promise<State> {
      harness.world.bootstrap.pendingWorker = () => Promise.resolve(found);
      return { ...(await harness.read(type, state)), inputs: state.inputs };
    }

    function failAfterChange(code: ErrorCode): void {
      harness.world.bootstrap.applyWorker = ({ onIntent }) => {
        onIntent(drifted);
        return Promise.reject(new KeelsonError(code, "Cannot configure w1"));
      };
    }

    const deferrable = {
      "a repair": worker(),
      "a new label": worker({ labels: { a: "b" } }),
      "an upgrade": withCluster({ kubernetes: "1.36.3" }),
    };
    for (const [change, inputs] of Object.entries(deferrable)) {
      it(`keeps ${change} pending after any error if it was down before the run`, async () => {
        const state = await read([notReady]);

        for (const code of codes) {
          failAfterChange(code);
          const deferred = { ...(await harness.update(type, state, inputs)), inputs };

          assert.deepEqual((await harness.diff(type, deferred, inputs)).properties, ["unread"]);
          assert.ok(
            harness.notes.join().includes(`w1: its changes stay pending: Cannot configure w1 [${code}]`),
          );
        }
      });

      it(`fails ${change} after any error if it was healthy`, async () => {
        const state = await read([drifted]);

        for (const code of codes) {
          failAfterChange(code);
          await assert.rejects(harness.update(type, state, inputs), /Cannot configure w1/);
        }
      });
    }

    const needingIt = {
      "a restore": { ...worker(), restored: "1" },
      "another kind of endpoint": withCluster({
        endpoint: { mode: "external", host: "api.example", port: 6443 },
      }),
    };
    for (const [change, inputs] of Object.entries(needingIt)) {
      it(`fails ${change}`, async () => {
        const state = await read([notReady]);
        failAfterChange("KEELSON_TIMEOUT");

        await assert.rejects(harness.update(type, state, inputs), /Cannot configure w1/);
      });
    }

    it("fails again if it has never joined", async () => {
      const state = await read([notReady], { ...created, outputs: { unfinished: { reason: "timed out" } } });
      failAfterChange("KEELSON_TIMEOUT");

      await assert.rejects(harness.update(type, state, worker()), /Cannot configure w1/);
    });

    it("holds up the upgrade of its pool only if a failed change may have broken it", async () => {
      const inputs = deferrable["an upgrade"];
      const failed = { ...created, outputs: { joined: "then", unfinished: { reason: "timed out", inputs } } };
      let isDeferred = (): boolean => assert.fail("The worker was not read");
      harness.world.bootstrap.pendingWorker = (operation, { clusterId }) => {
        isDeferred = () => joinsOf(operation, clusterId).isDeferred("w1");
        return Promise.resolve([notReady]);
      };

      const state = { ...(await harness.read(type, failed)), inputs: worker() };
      failAfterChange("KEELSON_TIMEOUT");
      await assert.rejects(harness.update(type, state, inputs), /Cannot configure w1/);
      assert.equal(isDeferred(), false);

      await harness.read(type, created);
      assert.equal(isDeferred(), true);
    });

    const replacements = [
      ["a new generation", {}, { generation: 2 }, true],
      ["a removed generation", { generation: 2 }, {}, true],
      [
        "a new generation of the same VM",
        worker({ machineId: "vm" }),
        { ...worker({ machineId: "vm/2" }), generation: 2 },
        true,
      ],
      [
        "another VM",
        worker({ machineId: "vm" }),
        { ...worker({ machineId: "new/2" }), generation: 2 },
        false,
      ],
      ["another address", {}, { ...worker({ nodeAddress: "10.0.0.22" }), generation: 2 }, false],
      ["another node name", {}, { ...worker({ nodeName: "w2" }), generation: 2 }, false],
      ["another cluster", {}, { clusterId: "other", generation: 2 }, false],
    ] as const;
    for (const [change, before, after, expected] of replacements) {
      it(`${expected ? "keeps" : "does not count on"} its local volumes with ${change}`, async () => {
        const asked: unknown[] = [];
        harness.world.bootstrap.removeWorker = (_, { isRepaired }: RemovalRequest) => {
          asked.push(isRepaired);
          return Promise.resolve([]);
        };
        const inputs = { ...worker(), ...after };

        await harness.diff(type, { ...created, inputs: { ...worker(), ...before } }, inputs);
        await harness.create(type, inputs, { preview: true });

        assert.deepEqual(asked, [expected]);
      });
    }
  });

  describe("that is a control plane host", () => {
    const program = (generations?: ValueRecord): ValueRecord => ({
      ...controlPlane(),
      ...(generations && { generations }),
    });

    const rows = [
      ["a first generation", {}, { cp1: 1 }, ["cp1"]],
      ["a new generation", { cp1: 1 }, { cp1: "b" }, ["cp1"]],
      ["the same generation", { cp1: 1 }, { cp1: 1 }, []],
      ["a removed generation", { cp1: 1 }, {}, []],
      ["the generation that an earlier release has ignored", undefined, { cp1: 1 }, []],
    ] as const;
    for (const [change, before, after, repairs] of rows) {
      it(`is ${repairs.length > 0 ? "" : "not "}repaired for ${change}`, async () => {
        const plane = new ModelledControlPlane(harness);
        await plane.up(program(before));

        assert.equal((await plane.diff(program(after))).length, repairs.length);
        await plane.up(program(after));

        assert.deepEqual(plane.applied?.repairs, repairs);
        assert.equal(/only records its generation/.test(harness.notes.join()), before === undefined);
      });
    }

    it("is repaired although no update of this release has succeeded yet", async () => {
      const plane = new ModelledControlPlane(harness);
      await plane.up(program());
      await plane.up(program({}), "before");

      await plane.up(program({ cp1: 1 }));

      assert.deepEqual(plane.applied?.repairs, ["cp1"]);
    });
  });
});

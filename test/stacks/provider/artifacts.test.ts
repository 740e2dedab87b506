import assert from "node:assert/strict";
import type { WorkerRequest } from "../../../bootstrap/index.ts";
import { reveal, type Value } from "../../../stacks/provider/core/values.ts";
import { Harness, type State } from "./support/harness.ts";
import { controlPlane, worker } from "./support/inputs.ts";

describe("the artifacts that a stack records", () => {
  const amd64 = { origin: "upstream", digests: { "kubelet-amd64": "a", pause: "p" } } as const;
  const arm64 = { origin: "upstream", digests: { "kubelet-arm64": "b", pause: "p" } } as const;
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
    harness.world.artifacts = amd64;
  });
  afterEach(() => {
    harness.stop();
  });

  const made = async (type: string, inputs: Value): Promise<State> => ({
    ...(await harness.create(type, inputs)),
    inputs,
  });
  const recordIn = ({ outputs }: Pick<State, "outputs">): unknown =>
    (reveal(outputs) as { artifacts?: unknown }).artifacts;

  it("are given to every later read and update of the control plane", async () => {
    const state = await made("ControlPlane", controlPlane());

    await harness.read("ControlPlane", state);
    await harness.update("ControlPlane", state, controlPlane("1.36.3"), true);

    assert.deepEqual(harness.world.recorded, [undefined, amd64, amd64]);
  });

  it("are filled in by a read where the state has none, without a difference", async () => {
    harness.world.artifacts = undefined;
    const state = await made("ControlPlane", controlPlane());
    harness.world.artifacts = amd64;

    const { outputs } = await harness.read("ControlPlane", state);

    assert.deepEqual(recordIn({ outputs }), amd64);
    assert.deepEqual(
      (await harness.diff("ControlPlane", { ...state, outputs }, controlPlane())).properties,
      [],
    );
  });

  it("are completed by a worker of another architecture, which gets both records afterwards", async () => {
    harness.world.artifacts = arm64;
    const state = await made("WorkerNode", { ...worker(), artifacts: amd64 });

    await harness.read("WorkerNode", state);

    assert.deepEqual(recordIn(state), { origin: "upstream", digests: { "kubelet-arm64": "b" } });
    assert.deepEqual(harness.world.recorded.at(-1)?.digests, { ...amd64.digests, ...arm64.digests });
  });

  it("make a worker's host be read once when keelson has new binaries, which its Node does not show", async () => {
    const asked: WorkerRequest["mayBeOutdated"][] = [];
    harness.world.bootstrap.pendingWorker = (_, { mayBeOutdated }) => {
      asked.push(mayBeOutdated);
      return Promise.resolve([]);
    };
    const state = await made("WorkerNode", worker());

    await harness.read("WorkerNode", state);
    harness.world.revision = "2";
    const { outputs } = await harness.read("WorkerNode", state);
    await harness.read("WorkerNode", { ...state, outputs });

    assert.deepEqual(asked, [undefined, true, undefined]);
  });

  it("make a worker of keelson 0.4.1 be read, because its systemd units are outdated", async () => {
    harness.world.bootstrap.pendingWorker = (_, { mayBeOutdated }) =>
      Promise.resolve(mayBeOutdated === true ? [{ host: "w1", what: "write a unit" }] : []);
    const state = await made("WorkerNode", worker());
    const outputs = { artifacts: amd64, pending: [], revision: "1+2" };

    const read = { ...(await harness.read("WorkerNode", { ...state, outputs })), inputs: worker() };

    assert.deepEqual((await harness.diff("WorkerNode", read, worker())).properties, ["pending"]);
  });
});

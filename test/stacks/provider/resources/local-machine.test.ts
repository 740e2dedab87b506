import assert from "node:assert/strict";
import { reveal, type ValueRecord } from "../../../../stacks/provider/core/values.ts";
import { Harness, type State } from "../support/harness.ts";

const type = "LocalMachine";
const inputs = { name: "lab-cp1", fleet: "lab" };
const driverOf = ({ outputs }: Pick<State, "outputs">): unknown => (reveal(outputs) as ValueRecord)["driver"];

describe("the driver of a LocalMachine", () => {
  let harness: Harness;
  let state: State;

  beforeEach(async () => {
    harness = await Harness.start();
    harness.world.chosenDriver = "podman";
    state = { ...(await harness.create(type, inputs)), inputs };
    harness.world.chosenDriver = "docker";
  });
  afterEach(() => {
    harness.stop();
  });

  it("stays when keelson would choose another one", async () => {
    assert.equal(driverOf(await harness.read(type, state)), "podman");
    assert.equal(driverOf(await harness.update(type, state, inputs)), "podman");
  });

  it("is nspawn in a state that records none", async () => {
    const { driver: _, ...outputs } = state.outputs as ValueRecord;

    assert.equal(driverOf(await harness.read(type, { ...state, outputs })), "nspawn");
  });
});

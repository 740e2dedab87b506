import assert from "node:assert/strict";
import { unknown, type ValueRecord } from "../../../../stacks/provider/core/values.ts";
import { Harness, type State } from "../support/harness.ts";
import { clusterHosts } from "../support/inputs.ts";

const type = "LoadedImage";
const inputs: ValueRecord = { hosts: clusterHosts().hosts, archive: "/home/a/web.tar", sha256: "1" };

describe("LoadedImage", () => {
  let harness: Harness;
  let state: State;

  beforeEach(async () => {
    harness = await Harness.start();
    state = { ...(await harness.create(type, inputs)), inputs };
    harness.world.changes.length = 0;
  });
  afterEach(() => {
    harness.stop();
  });

  it("differs for a new build or node, but not for another path", async () => {
    const differs = async (changes: ValueRecord): Promise<boolean> =>
      (await harness.diff(type, state, { ...inputs, ...changes })).properties.length > 0;

    assert.equal(await differs({ archive: "/home/b/web.tar" }), false);
    assert.equal(await differs({ sha256: "2" }), true);
    assert.equal(await differs({ hosts: clusterHosts({ w1: "10.0.0.21", w9: "10.0.0.29" }).hosts }), true);
  });

  it("previews a new build with an unknown reference, and changes nothing", async () => {
    const { outputs } = await harness.update(type, state, { ...inputs, sha256: "2" }, true);

    assert.equal((outputs as ValueRecord)["ref"], unknown);
    assert.deepEqual(harness.world.changes, []);
  });

  it("releases the old build after it has loaded the new one", async () => {
    await harness.update(type, state, { ...inputs, sha256: "2" });

    assert.deepEqual(harness.world.changes, ["2: loadImage", "web:dev@sha256:1: releaseImage"]);
  });
});

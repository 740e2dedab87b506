import assert from "node:assert/strict";
import { reveal, type ValueRecord } from "../../../../stacks/provider/core/values.ts";
import { Harness, InitFailed, type State } from "../support/harness.ts";
import { controlPlane } from "../support/inputs.ts";

describe("an update that is repeated after a failure", () => {
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
  });

  afterEach(() => {
    harness.stop();
  });

  /** The state after an update that has failed. Pulumi keeps the previous inputs. */
  async function failed(type: string, state: State, inputs: ValueRecord): Promise<State> {
    const error = await harness.update(type, state, inputs).catch((reason: unknown) => reason);
    assert.ok(error instanceof InitFailed);
    return { ...state, outputs: error.answer.outputs };
  }

  it("stores the kubeconfig for a control plane's new endpoint", async () => {
    const { bootstrap } = harness.world;
    const inputs = controlPlane();
    const endpoint = { mode: "vip", host: "10.0.0.100", port: 6443 };
    const moved = { ...inputs, cluster: { ...(inputs["cluster"] as ValueRecord), endpoint } };
    const created = { ...(await harness.create("ControlPlane", inputs)), inputs };
    harness.world.onChange = () => Promise.reject(new Error("Connection lost"));
    const state = await failed("ControlPlane", created, moved);
    harness.world.onChange = () => undefined;
    const apply = bootstrap.applyControlPlane;
    bootstrap.applyControlPlane = async (...args) => ({ ...(await apply(...args)), kubeconfig: "moved" });

    const { outputs } = await harness.update("ControlPlane", state, moved);

    assert.equal((reveal(outputs) as ValueRecord)["kubeconfig"], "moved");
  });

  it("takes the cluster's Lease through the control plane host that it replaces", async () => {
    const { world } = harness;
    const inputs = controlPlane();
    const cp2 = { ...(inputs.hosts["cp1"] as ValueRecord), nodeName: "cp2", nodeAddress: "10.0.0.12" };
    const replaced = { ...inputs, hosts: { cp2 } };
    const created = { ...(await harness.create("ControlPlane", inputs)), inputs };
    world.onChange = () => Promise.reject(new Error("Connection lost"));
    const state = await failed("ControlPlane", created, replaced);
    world.onChange = () => undefined;
    let routes: readonly string[] = [];
    world.leases.hold = (_operation, { access }) => {
      routes = access.controlPlane.map(({ name }) => name);
      return Promise.resolve(new AbortController().signal);
    };

    await harness.update("ControlPlane", state, replaced);

    assert.deepEqual(routes, ["cp2", "cp1"]);
  });

  it("replaces a kubeconfig that an earlier release kept for the former endpoint", async () => {
    const { bootstrap } = harness.world;
    const apply = bootstrap.applyControlPlane;
    const cluster = controlPlane()["cluster"] as ValueRecord;
    const inputs = {
      ...controlPlane(),
      cluster: { ...cluster, endpoint: { mode: "vip", host: "10.0.0.100", port: 6443 } },
    };
    let kubeconfig = "server: https://10.0.0.1:6443";
    bootstrap.applyControlPlane = async (...args) => ({ ...(await apply(...args)), kubeconfig });
    const stale = { ...(await harness.create("ControlPlane", inputs)), inputs };
    kubeconfig = "server: https://10.0.0.100:6443";

    const read = await harness.read("ControlPlane", stale);
    const { outputs } = await harness.update("ControlPlane", stale, inputs);
    const readAgain = await harness.read("ControlPlane", { ...stale, outputs });

    assert.match(JSON.stringify(reveal(read.outputs)), /still names https:\/\/10\.0\.0\.1:6443/);
    assert.equal((reveal(outputs) as ValueRecord)["kubeconfig"], kubeconfig);
    assert.deepEqual((reveal(readAgain.outputs) as ValueRecord)["pending"], []);
  });

  it("rotates a cluster's keys", async () => {
    const { world } = harness;
    const [inputs, next] = [{ name: "east" }, { name: "east", generation: 2 }];
    const created = { ...(await harness.create("ClusterIdentity", inputs)), inputs };
    const rotate = world.rotateIdentity.bind(world);
    world.rotateIdentity = () => Promise.reject(new Error("Interrupted"));
    const state = await failed("ClusterIdentity", created, next);
    world.rotateIdentity = rotate;

    const { outputs } = await harness.update("ClusterIdentity", state, next);

    const { identity } = reveal(outputs) as { identity: { accepted?: unknown[] } };
    assert.equal(identity.accepted?.length, 1);
  });
});

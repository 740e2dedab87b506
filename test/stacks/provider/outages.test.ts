import assert from "node:assert/strict";
import { KeelsonError } from "../../../internal/errors.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { buildKubeconfig } from "../../../stacks/provider/cluster-rules/managed-kubeconfig.ts";
import type { ValueRecord } from "../../../stacks/provider/core/values.ts";
import { Harness, InitFailed, type State } from "./support/harness.ts";
import { clusterHosts, controlPlane, services, worker } from "./support/inputs.ts";

describe("an unreachable host or cluster", () => {
  const outage = new KeelsonError("KEELSON_API_UNAVAILABLE", "Cannot reach the API server");
  const cause = new AggregateError([new KeelsonError("KEELSON_HOST_AUTH_FAILED", "Cannot log in")]);
  const rejection = new KeelsonError("KEELSON_API_UNAVAILABLE", "Cannot open the tunnel", { cause });
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
  });

  afterEach(() => {
    delete process.env["PULUMI_K8S_DELETE_UNREACHABLE"];
    harness.stop();
  });

  function failWith(error: Error): void {
    const fail = (): Promise<never> => Promise.reject(error);
    Object.assign(harness.world.bootstrap, {
      pendingWorker: fail,
      applyWorker: fail,
      removeWorker: fail,
      pendingClusterServices: fail,
      applyClusterServices: fail,
    });
  }

  async function unread(type: string, inputs: ValueRecord): Promise<State> {
    const state = { ...(await harness.create(type, inputs)), inputs };
    failWith(outage);
    return { ...(await harness.read(type, state)), inputs };
  }

  async function pendingAfterUpdate(type: string, state: State, inputs = state.inputs): Promise<string[]> {
    const updated = await harness.update(type, state, inputs);
    return (await harness.diff(type, { ...updated, inputs }, inputs)).properties;
  }

  it("stays pending if the program changes nothing, and fails a change", async () => {
    const state = await unread("WorkerNode", worker());

    assert.deepEqual(await pendingAfterUpdate("WorkerNode", state), ["unread"]);
    await assert.rejects(harness.update("WorkerNode", state, worker({ labels: { a: "b" } })), /Cannot reach/);
  });

  describe("that is one worker", () => {
    const off = new KeelsonError("KEELSON_HOST_UNREACHABLE", "Cannot reach 10.0.0.21:22");
    const changed = worker({ labels: { a: "b" } });
    let state: State;

    beforeEach(async () => {
      state = { ...(await harness.create("WorkerNode", worker())), inputs: worker() };
      failWith(off);
    });

    it("keeps its change pending, and is inspected when it is back", async () => {
      await harness.update("WorkerNode", state, changed, true);
      const deferred = { ...(await harness.update("WorkerNode", state, changed)), inputs: changed };

      assert.match(harness.notes.join(), /w1: its changes stay pending/);
      assert.deepEqual((await harness.diff("WorkerNode", deferred, changed)).properties, ["unread"]);
      harness.world.bootstrap.pendingWorker = (_, { mayBeOutdated }) =>
        Promise.resolve(mayBeOutdated === true ? [{ host: "w1", what: "write a file" }] : []);
      const back = { ...(await harness.read("WorkerNode", deferred)), inputs: changed };
      assert.deepEqual((await harness.diff("WorkerNode", back, changed)).properties, ["pending"]);
    });

    it("is waited for once in a run", async () => {
      let reads = 0;
      harness.world.bootstrap.pendingWorker = ({ onDeferred }) => {
        reads += 1;
        onDeferred?.({ host: "w1", message: "is off" });
        return Promise.resolve(undefined);
      };

      const read = { ...(await harness.read("WorkerNode", state)), inputs: worker() };

      assert.deepEqual([await pendingAfterUpdate("WorkerNode", read), reads], [["unread"], 1]);
    });

    it("fails the change during which it went down, until that is reverted", async () => {
      harness.world.bootstrap.applyWorker = ({ onIntent }) => {
        onIntent({ host: "w1", what: "set a sysctl" });
        return Promise.reject(off);
      };
      await assert.rejects(harness.update("WorkerNode", state, changed), /Cannot reach/);
      failWith(off);
      const failed = { ...state, outputs: { unfinished: { reason: off.message, inputs: changed } } };

      await assert.rejects(harness.update("WorkerNode", failed, changed), /Cannot reach/);
      assert.deepEqual(await pendingAfterUpdate("WorkerNode", failed), ["unread"]);
    });

    it("keeps its upgrade pending", async () => {
      const inputs = { ...worker(), cluster: controlPlane("1.36.3")["cluster"]! };

      await harness.update("WorkerNode", state, inputs, true);

      assert.deepEqual(await pendingAfterUpdate("WorkerNode", state, inputs), ["unread"]);
    });

    it("fails a change of the endpoint's mode", async () => {
      const endpoint = { mode: "external", host: "api.example", port: 6443 };
      const inputs = { ...worker(), cluster: { ...(worker()["cluster"] as ValueRecord), endpoint } };

      await assert.rejects(harness.update("WorkerNode", state, inputs, true), /Cannot reach/);
      await assert.rejects(harness.update("WorkerNode", state, inputs), /Cannot reach/);
    });

    it("waits briefly once the same repair has timed out, and names the command that skips it", async () => {
      const retries: unknown[] = [];
      harness.world.bootstrap.applyWorker = async ({ onIntent, isRetry }) => {
        retries.push(isRetry);
        onIntent({ host: "w1", what: "start the kubelet" });
        await waitFor({
          what: "the Node",
          isForReadiness: true,
          deadlineMs: 1,
          probe: () => Promise.resolve(undefined),
        });
      };

      for (const inputs of [worker(), worker(), changed]) {
        const failure = await harness.update("WorkerNode", state, inputs).catch((error: unknown) => error);
        assert.ok(failure instanceof InitFailed);
        state = { ...state, outputs: failure.answer.outputs };
      }

      assert.deepEqual(retries, [false, true, false]);
      assert.match(
        harness.notes.join(),
        /pulumi up --exclude '?urn:pulumi:\S+WorkerNode::.*--exclude.*--target/s,
      );
    });

    it("waits in full after another timeout, whatever its message says", async () => {
      const retries: unknown[] = [];
      harness.world.bootstrap.applyWorker = ({ onIntent, isRetry }) => {
        retries.push(isRetry);
        onIntent({ host: "w1", what: "drain the node" });
        return Promise.reject(
          new KeelsonError("KEELSON_TIMEOUT", "Cannot wait for a hook to be ready: timed out after 5 s"),
        );
      };

      for (const inputs of [worker(), worker()]) {
        const failure = await harness.update("WorkerNode", state, inputs).catch((error: unknown) => error);
        assert.ok(failure instanceof InitFailed);
        state = { ...state, outputs: failure.answer.outputs };
      }

      assert.deepEqual(retries, [false, false]);
    });

    it("fails if it is new", async () => {
      await assert.rejects(harness.create("WorkerNode", changed), /Cannot reach/);
    });
  });

  it("fails the update, but not its preview, if clusters must be reachable", async () => {
    const state = await unread("ClusterServices", services());
    const strict = { ...services(), requireReachable: true };

    assert.deepEqual(await pendingAfterUpdate("ClusterServices", state), ["unread"]);
    await harness.update("ClusterServices", state, strict, true);
    await assert.rejects(harness.update("ClusterServices", state, strict), /must be reachable/);
  });

  it("is repaired by the run that has new credentials", async () => {
    const { applyWorker } = harness.world.bootstrap;
    const state = await unread("WorkerNode", worker());
    harness.world.changes.length = 0;
    harness.world.bootstrap.applyWorker = applyWorker;
    harness.world.bootstrap.pendingWorker = (_operation, { host }) =>
      host.connection?.user === "ops"
        ? Promise.resolve([{ host: "w1", what: "join" }])
        : Promise.reject(rejection);

    await assert.rejects(harness.update("WorkerNode", state, worker()), /Cannot open the tunnel/);
    const renewed = worker({ connection: { address: "10.0.0.21", user: "ops" } });
    assert.deepEqual(await pendingAfterUpdate("WorkerNode", state, renewed), []);
    assert.ok(harness.world.changes.includes("w1: join"));
  });

  it("passes the preview of a new endpoint only if the run also changes sshFrom", async () => {
    const behind = (sshFrom: string, mode: string): ValueRecord => ({
      ...worker({ connection: { address: "10.0.0.21", sshFrom } }),
      cluster: {
        ...(controlPlane()["cluster"] as ValueRecord),
        endpoint: { mode, host: "10.0.0.11", port: 6443 },
      },
    });
    const state = await unread("WorkerNode", behind("203.0.113.7/32", "address"));
    failWith(new KeelsonError("KEELSON_HOST_UNREACHABLE", "Cannot reach 10.0.0.21:22"));

    await harness.update("WorkerNode", state, behind("198.51.100.9/32", "external"), true);
    await assert.rejects(
      harness.update("WorkerNode", state, behind("203.0.113.7/32", "external"), true),
      /Cannot reach/,
    );
  });

  it("is not gone if it rejects the login, or if the program still declares it", async () => {
    failWith(outage);
    const state = { id: "w1", inputs: worker(), outputs: {} };
    process.env["PULUMI_K8S_DELETE_UNREACHABLE"] = "true";
    await harness.delete("WorkerNode", state);

    failWith(rejection);
    await assert.rejects(harness.delete("WorkerNode", state), /KEELSON_HOST_AUTH_FAILED/);
    failWith(outage);
    await harness.check("ClusterHosts", clusterHosts());
    await assert.rejects(harness.delete("WorkerNode", state), /Cannot reach/);
  });

  const api = { name: "hub", server: "https://127.0.0.1:1", authority: "" };
  const kubeconfig = buildKubeconfig(api, { token: "the-admin-token" });
  const hosted = { name: "team", hosted: { on: "hub", namespace: "team" } };

  it("passes the preview of a hosted cluster, since the run may repair its host cluster", async () => {
    const on = { clusterId: "hub-1", kubeconfig };
    const inputs = { cluster: hosted, on, service: {}, needs: { storageClass: "" } };

    await harness.create("HostedEndpoint", inputs, { preview: true });

    assert.match(harness.notes.join(), /the update fails unless it repairs the API first/);
    await assert.rejects(harness.create("HostedEndpoint", inputs), /KEELSON_API_UNAVAILABLE/);
  });

  const deletions = {
    AdminAccess: { inputs: api, outputs: { kubeconfig } },
    HostedEndpoint: { inputs: { cluster: hosted, on: { clusterId: "hub-1", kubeconfig } }, outputs: {} },
  };
  for (const [type, state] of Object.entries(deletions)) {
    it(`loses its ${type} only if the user declares it gone`, async () => {
      await assert.rejects(
        harness.delete(type, { id: "it", ...state }),
        /PULUMI_K8S_DELETE_UNREACHABLE=true/,
      );

      process.env["PULUMI_K8S_DELETE_UNREACHABLE"] = "true";
      await harness.delete(type, { id: "it", ...state });

      assert.match(harness.notes.join(), /"hub" is unreachable, so keelson did not delete .*kubectl delete/);
    });
  }
});

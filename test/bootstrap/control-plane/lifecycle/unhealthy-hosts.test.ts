import assert from "node:assert/strict";
import type { HostWarning } from "../../../../bootstrap/core/host/operation.ts";
import { type ErrorCode, errorCodes, KeelsonError } from "../../../../internal/errors.ts";
import { withTimeoutScale } from "../../../../internal/waiting/timeout-scale.ts";
import { faults, refuseCommands } from "../../../support/bootstrap/control-plane-faults.ts";
import { SimulatedControlPlane } from "../../../support/bootstrap/simulated-control-plane.ts";

const three = ["cp1", "cp2", "cp3"];
const codes = Object.keys(errorCodes).filter((code) => code !== "KEELSON_ABORTED") as ErrorCode[];

describe("a control plane with a host that was unhealthy before the run", () => {
  let plane: SimulatedControlPlane;
  let deferred: HostWarning[];

  beforeEach(async () => {
    plane = await SimulatedControlPlane.of(...three, "cp4");
    await plane.run(three);
  });

  function run(
    options: Parameters<SimulatedControlPlane["run"]>[1] = {},
    hosts = three,
  ): Promise<readonly string[]> {
    deferred = [];
    return plane.run(hosts, { established: three, onDeferred: (each) => deferred.push(each), ...options });
  }

  const verbosity = (name: string): unknown => plane.host(name).podArgs.get("kube-scheduler")?.["v"];

  for (const [index, [fault, harm]] of Object.entries(faults).entries()) {
    const sick = three[index % 3]!;
    const others = three.filter((name) => name !== sick);
    const code = codes[(index * 7) % codes.length]!;

    it(`changes the others, and keeps ${sick} pending, if ${fault} and its steps fail with ${code}`, async () => {
      harm(plane, sick);
      refuseCommands(plane.host(sick), code);
      plane.settings = { scheduler: { extraArgs: { v: "3" } } };

      await run({ preview: true });
      await run();

      assert.deepEqual(others.map(verbosity), [["3"], ["3"]]);
      assert.deepEqual([...new Set(deferred.map(({ host }) => host))], [sick]);
      assert.ok(others.every((name) => plane.members().includes(name)));
      const pending = await run({ preview: true });
      assert.ok(deferred.length > 0 || pending.some((intent) => intent.startsWith(`${sick}: `)));

      plane.hardening = "cis";
      await assert.rejects(run(), KeelsonError);
      assert.deepEqual(plane.secretProviders(), ["plain"]);
    });
  }

  it("stops waiting for an API server that no change can cure", async () => {
    faults["its etcd database is damaged"](plane, "cp2");

    await withTimeoutScale({ timeoutScale: 0.1 }, () => run());

    assert.match(deferred[0]?.message ?? "", /stay pending: .*API server of "cp2" .* after 3 s/);
  });

  it("still repairs what an update can", async () => {
    faults["its kubelet is stopped"](plane, "cp3");
    faults["its etcd data is lost"](plane, "cp2");

    await run();

    assert.deepEqual([deferred, plane.members(), await run()], [[], three, []]);
  });

  it("fails a change that breaks a healthy host, before it reaches the next", async () => {
    refuseCommands(plane.host("cp1"), "KEELSON_COMMAND_FAILED");
    plane.settings = { scheduler: { extraArgs: { v: "3" } } };

    await assert.rejects(run(), { code: "KEELSON_COMMAND_FAILED" });

    assert.deepEqual(three.map(verbosity), [undefined, undefined, undefined]);
  });

  it("fails if the login to a host with a Ready Node is rejected", async () => {
    plane.unreadable.set("cp2", new KeelsonError("KEELSON_HOST_AUTH_FAILED", "Cannot log in"));

    await assert.rejects(run(), { code: "KEELSON_HOST_AUTH_FAILED" });
  });

  it("fails if a new host cannot join", async () => {
    refuseCommands(plane.host("cp4"), "KEELSON_COMMAND_FAILED");

    await assert.rejects(run({}, ["cp2", "cp3", "cp4"]), { code: "KEELSON_COMMAND_FAILED" });

    assert.deepEqual(plane.members(), three);
  });

  it("fails if most hosts would be skipped", async () => {
    plane.dead.add("cp1");
    faults["its kubelet is stopped"](plane, "cp2");
    refuseCommands(plane.host("cp2"), "KEELSON_COMMAND_FAILED");

    await assert.rejects(run(), { code: "KEELSON_COMMAND_FAILED" });
  });
});

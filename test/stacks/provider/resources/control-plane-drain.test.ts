import assert from "node:assert/strict";
import { createIdentity, openOperation } from "../../../../bootstrap/index.ts";
import type { Call } from "../../../../stacks/provider/core/resource.ts";
import { controlPlane } from "../../../../stacks/provider/resources/control-plane.ts";
import { cluster, clusterHost } from "../../../support/bootstrap/bootstrap.ts";
import { fakePool } from "../../../support/ssh/fake-runner.ts";

describe("the removal of a control plane host with its own drain policy", () => {
  const cp1 = { ...clusterHost("controlPlane"), connection: { address: "127.0.0.1", port: 1, user: "root" } };
  const cp2 = { ...cp1, name: "cp2", nodeAddress: "127.0.0.2" };

  for (const isRetried of [false, true]) {
    it(`is not forced by the control plane's policy in the ${isRetried ? "second" : "first"} attempt`, async () => {
      const identity = await createIdentity(cluster.name);
      const inputs = {
        cluster,
        identity,
        clusterId: identity.clusterId,
        hosts: { cp1 },
        drain: { force: true },
      };
      const lastCompleted = { ...inputs, hosts: { cp1, cp2 }, hostDrains: { cp2: { force: false } } };
      const requested: unknown[] = [];
      const applyControlPlane = (_: unknown, { drains }: { drains: unknown }) => {
        requested.push(drains);
        return Promise.resolve({});
      };
      const call = {
        operation: { ...openOperation({ pool: fakePool() }), preview: true },
        backend: { bootstrap: { applyControlPlane } },
      } as unknown as Call;

      await controlPlane.update(call, inputs, {
        id: identity.clusterId,
        inputs: isRetried ? inputs : lastCompleted,
        lastCompleted,
        outputs: {},
      });

      assert.deepEqual(requested, [{ cp1: { force: true }, cp2: { force: false } }]);
    });
  }
});

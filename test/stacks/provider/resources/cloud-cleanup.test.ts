import assert from "node:assert/strict";
import { KeelsonError } from "../../../../internal/errors.ts";
import type { Call } from "../../../../stacks/provider/core/resource.ts";
import { cloudCleanup, cloudCleanupGuard } from "../../../../stacks/provider/resources/cloud-cleanup.ts";

describe("the cleanup of a managed cluster's load balancers", () => {
  const inputs = { cluster: { name: "cloud" }, clusterId: "cloud-1", kubeconfig: "any", isManaged: true };
  const state = { id: "load-balancers", inputs, lastCompleted: inputs, outputs: {} };
  const unreachable = (): Promise<never> =>
    Promise.reject(new KeelsonError("KEELSON_API_UNAVAILABLE", "Cannot reach the API"));

  function callWith(request: () => Promise<object>, warnings: string[] = []): Call {
    return {
      operation: { signal: new AbortController().signal, preview: false },
      backend: { delivery: { connect: () => Promise.resolve({ request, close: () => undefined }) } },
      declares: () => false,
      warn: (line: string) => warnings.push(line),
    } as unknown as Call;
  }

  it("is created silently and deleted with a warning if the API is unreachable", async () => {
    const warnings: string[] = [];
    const call = callWith(unreachable, warnings);

    await cloudCleanup.create(call, inputs);
    await cloudCleanup.delete(call, state);

    assert.equal(warnings.length, 1);
    assert.match(
      warnings.join(),
      /"cloud" is unreachable, so keelson did not delete the cluster's load balancers/,
    );
  });

  it("is stricter on cloud machines", async () => {
    const own = { ...state, inputs: { ...inputs, isManaged: false } };

    await assert.rejects(cloudCleanup.delete(callWith(unreachable), own), {
      code: "KEELSON_API_UNAVAILABLE",
    });
  });

  it("refuses to delete Services of a cluster that stays", async () => {
    const items = [{ metadata: { namespace: "shop", name: "web" }, spec: { type: "LoadBalancer" } }];
    const call = callWith(() => Promise.resolve({ items }));

    await assert.rejects(cloudCleanupGuard.delete(call, state), /only a part of cluster "cloud".*shop\/web/s);
  });
});

import assert from "node:assert/strict";
import type { ValueRecord } from "../../../stacks/provider/core/values.ts";
import { Harness, storedFacts } from "./support/harness.ts";

describe("the network of a control plane on cloud machines", () => {
  const network = { cluster: "east", cidr: "10.0.0.0/16", isExisting: false, isPrivate: false };
  const existing = { ...network, isExisting: true, id: "vpc-1" };
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
  });

  afterEach(() => {
    harness.stop();
  });

  async function change(
    before: ValueRecord | undefined,
    after: ValueRecord,
    isRunning = true,
  ): Promise<void> {
    const others = [storedFacts("ControlPlane", isRunning ? { kubeconfig: "admin" } : {})];
    const inputs = { name: "east-login", ...(before && { network: before }) };
    const state = { ...(await harness.create("SshKey", inputs)), inputs };
    await harness.check("SshKey", { ...inputs, network: after }, { olds: inputs, facts: { others } });
    await harness.update("SshKey", state, { ...inputs, network: after }, true);
  }

  it("keeps its range", () =>
    assert.rejects(
      change(undefined, { ...network, cidr: "10.1.0.0/16" }),
      /Restore network.cidr to "10.0.0.0\/16"/,
    ));

  it("keeps its ID", () =>
    assert.rejects(change(existing, { ...existing, id: "vpc-2" }), /Restore network.id to "vpc-1"/));

  it("keeps its subnet", () =>
    assert.rejects(
      change({ ...existing, subnets: { any: "subnet-1" } }, { ...existing, subnets: { any: "subnet-2" } }),
      /Restore "subnet-1"/,
    ));

  it("keeps its public addresses when a bastion is added", () =>
    assert.rejects(
      change(undefined, { ...network, isPrivate: true }),
      /Addresses: true on the control plane/,
    ));

  it("may be corrected until the control plane runs", () =>
    change(existing, { ...existing, id: "vpc-2" }, false));
});

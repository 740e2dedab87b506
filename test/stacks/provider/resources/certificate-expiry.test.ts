import assert from "node:assert/strict";
import type { ValueRecord } from "../../../../stacks/provider/core/values.ts";
import { Harness } from "../support/harness.ts";
import { controlPlane } from "../support/inputs.ts";

const dayMs = 24 * 60 * 60 * 1000;

describe("the expiry dates of a cluster's certificates", () => {
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
  });

  afterEach(() => {
    harness.stop();
  });

  /** What a read of the control plane gives when its host's first certificate expires in so many days, or the host is unreachable. */
  async function readAfter(days: number | undefined): Promise<ValueRecord> {
    const { bootstrap } = harness.world;
    const tell = (operation: Parameters<typeof bootstrap.applyControlPlane>[0], left: number): void =>
      operation.onExpiry?.("cp1", new Date(Math.floor(Date.now() / dayMs + left) * dayMs).toISOString());
    const [apply, pending] = [bootstrap.applyControlPlane, bootstrap.pendingControlPlane];
    bootstrap.applyControlPlane = (operation, request) => {
      tell(operation, 365);
      return apply(operation, request);
    };
    bootstrap.pendingControlPlane = (operation, request) => {
      if (days !== undefined) tell(operation, days);
      return pending(operation, request);
    };
    const inputs = controlPlane();
    const { id, outputs } = await harness.create("ControlPlane", inputs);
    const found = await harness.read("ControlPlane", { id, inputs, outputs });
    return (found.outputs as ValueRecord)["certificates"] as ValueRecord;
  }

  const day = (days: number): string => new Date(Date.now() + days * dayMs).toISOString().slice(0, 10);

  it("are known for each CA and each host", async () => {
    const { authorities, hosts } = await readAfter(300);
    assert.deepEqual(Object.keys(authorities as ValueRecord), ["ca", "etcdCa", "frontProxyCa"]);
    assert.match(JSON.stringify(hosts), new RegExp(`{"cp1":"${day(300)}`));
    assert.deepEqual(harness.notes, []);
  });

  it("are warned of when an up renews them", async () => {
    await readAfter(59);
    assert.match(harness.notes.join(), new RegExp(`expired on cp1 \\(${day(59)}`));
  });

  it("stay unchanged while a host is unreachable", async () => {
    const { hosts } = await readAfter(undefined);
    assert.match(JSON.stringify(hosts), new RegExp(`{"cp1":"${day(365)}`));
  });
});

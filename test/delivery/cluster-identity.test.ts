import assert from "node:assert/strict";
import { openSession } from "../../delivery/api/session.ts";
import { isGone } from "../../internal/kube/unreachable.ts";
import { readClusterUid } from "../../delivery/inventory/live-state.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { KubeError } from "../../internal/kube/errors.ts";
import { AppCluster } from "../support/delivery/app-cluster.ts";
import { withMetadata } from "../support/delivery/app-objects.ts";
import { namespace } from "../support/delivery/objects.ts";

// These decide whether a stack may delete an app from a cluster, or forget it.
describe("The identity of a cluster", () => {
  it("is the UID of kube-system, is unknown if RBAC hides that, and is not guessed after another error", async () => {
    const cluster = new AppCluster();
    const read = (): Promise<string> => readClusterUid(openSession(cluster.target, [], {}));
    cluster.add(withMetadata(namespace("kube-system"), { uid: "first" }));
    assert.equal(await read(), "first");

    cluster.refuse(/^GET/u, 403);
    assert.equal(await read(), "");

    cluster.refuse(/^GET/u, 401);
    await assert.rejects(read(), { status: 401 });
  });
});

describe("A cluster that may be gone", () => {
  const otherCa = Object.assign(new Error("TLS"), { code: "UNABLE_TO_VERIFY_LEAF_SIGNATURE" });

  for (const [what, error, expected] of [
    ["is unreachable", new KeelsonError("KEELSON_API_UNAVAILABLE", "refused"), true],
    ["has another CA", new KeelsonError("KEELSON_INVALID_INPUT", "TLS", { cause: otherCa }), true],
    ["rejects the login", new KubeError("GET /", 401, "{}"), false],
  ] as const) {
    it(`${expected ? "can be" : "is not"} one that ${what}`, () => {
      assert.equal(isGone(error), expected);
    });
  }
});

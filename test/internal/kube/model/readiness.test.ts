import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { startupTimeoutMs } from "../../../../internal/kube/model/readiness-rules.ts";
import { statusOf } from "../../../../internal/kube/model/readiness.ts";
import { keyOf } from "../../../../internal/kube/model/object-id.ts";
import { deployment, rolledOut } from "../../../support/delivery/objects.ts";
import { statusCorpus } from "../../../support/delivery/status-corpus.ts";

describe("the time that an object allows for its start", () => {
  it("is two steps and the deadline for a Canary, and none for others", () => {
    const spec = { progressDeadlineSeconds: 120, analysis: { interval: "240s" } };
    const object = { apiVersion: "flagger.app/v1beta1", kind: "Canary", metadata: { name: "a" }, spec };

    assert.deepEqual(
      [startupTimeoutMs(object), startupTimeoutMs({ ...object, kind: "Deployment" })],
      [600_000, 0],
    );
  });
});

describe("statusOf", () => {
  it("says what kstatus of sigs.k8s.io/cli-utils says, of objects in hundreds of states", () => {
    // Written by the library itself: test/long/delivery/delivery.test.ts compares both anew.
    const golden = new URL("../../../golden/delivery/kstatus.json", import.meta.url);
    const said = JSON.parse(readFileSync(golden, "utf8")) as readonly string[];
    const objects = statusCorpus();

    const differing = objects
      .map((object, index) => ({ object, ours: statusOf(object).status, theirs: said[index] }))
      .filter(({ ours, theirs }) => ours !== (theirs === "Error" ? "Unknown" : theirs));

    assert.ok(objects.length > 500 && said.length === objects.length);
    assert.deepEqual(
      differing.map(({ object, ours, theirs }) => `${keyOf(object)}: ${ours}, not ${theirs}`),
      [],
    );
  });

  it("counts a status of the generation before for nothing, however good it is (Argo CD #29410)", () => {
    const web = deployment("web", { metadata: { generation: 2 }, status: rolledOut(1) });

    assert.deepEqual(statusOf(web), {
      status: "InProgress",
      message:
        "its controller has not processed the latest change yet: it has observed generation 1, but the latest is 2",
    });
  });

  it("says in numbers what is missing", () => {
    const status = { ...rolledOut(1), readyReplicas: 1 };

    assert.equal(
      statusOf(deployment("web", { metadata: { generation: 1 }, status })).message,
      "1 of 2 ready pods",
    );
  });
});

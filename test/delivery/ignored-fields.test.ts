import assert from "node:assert/strict";
import { valueAt } from "../../internal/kube/model/fields.ts";
import { autoscalersOf } from "../../internal/kube/model/autoscaling.ts";
import { preserveIgnoredFields } from "../../delivery/plan/ignored-fields.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { deployment, scaler } from "../support/delivery/objects.ts";

const manager = "keelson/shop/web";
const paths = ["spec.replicas"];

function liveWith(
  replicas: number,
  owners: readonly { manager: string; operation: "Apply" | "Update" }[],
): KubeObject {
  const fieldsV1 = { "f:spec": { "f:replicas": {} } };
  return deployment("web", {
    metadata: { managedFields: owners.map((owner) => ({ ...owner, fieldsV1 })) },
    spec: { replicas },
  });
}

const ours = { manager, operation: "Apply" } as const;
const autoscaler = { manager: "kube-controller-manager", operation: "Update" } as const;

describe("The replicas of what an autoscaler scales", () => {
  it("are ignored in the object that the autoscaler names, and in no other one", () => {
    const autoscalers = [scaler("web"), deployment("web")];

    assert.deepEqual(autoscalersOf(deployment("web"), autoscalers), [scaler("web")]);
    assert.deepEqual(autoscalersOf(deployment("api"), autoscalers), []);
    assert.deepEqual(autoscalersOf(deployment("web", { metadata: { namespace: "other" } }), autoscalers), []);
  });

  it("start with the program's values", () => {
    assert.equal(
      valueAt(preserveIgnoredFields(deployment("web"), undefined, { paths, manager }), "spec.replicas"),
      2,
    );
  });

  it("are sent with their live values while no other manager owns them, since the server would reset them", () => {
    const sent = preserveIgnoredFields(deployment("web"), liveWith(7, [ours]), { paths, manager });

    assert.equal(valueAt(sent, "spec.replicas"), 7);
  });

  for (const [title, owners] of [
    ["the autoscaler owns them", [autoscaler]],
    ["the autoscaler owns them with us", [ours, autoscaler]],
  ] as const) {
    it(`are not sent once ${title}`, () => {
      const sent = preserveIgnoredFields(deployment("web"), liveWith(7, owners), { paths, manager });

      assert.equal(valueAt(sent, "spec.replicas"), undefined);
      assert.notEqual(valueAt(sent, "spec.selector"), undefined);
    });
  }
});

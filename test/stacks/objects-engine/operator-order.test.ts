import assert from "node:assert/strict";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import {
  afterOperators,
  dependenciesIn,
} from "../../../stacks/components/workloads/objects-engine/dependencies.ts";
import { planOf } from "../../../stacks/rendering/plan.ts";
import { annotated, widget } from "../../support/delivery/objects.ts";
import { widgetController, widgetWebhook } from "../../support/delivery/operator-objects.ts";

describe('The order of custom resources in the "objects" engine', () => {
  /** What the resource waits for. `isFirst` declares that the rest of the app, except the CRD, depends on it. */
  function awaitedBy(resource: KubeObject, { isFirst = false } = {}): readonly string[] {
    const objects = [resource, ...widgetController(), ...widgetWebhook()];
    const explicit = objects.map((_, index) => new Set(isFirst && index > 1 ? [0] : []));
    const plan = afterOperators(planOf(objects, explicit));
    const before = dependenciesIn(plan)[plan.objects.indexOf(resource)] ?? [];
    return before.map((index) => `${plan.objects[index]?.kind} ${plan.objects[index]?.metadata.name}`).sort();
  }
  const crd = "CustomResourceDefinition widgets.example.org";

  it("puts a resource after its controller and its webhook", () => {
    assert.deepEqual(awaitedBy(widget("one")), [
      crd,
      "Deployment controller",
      "Deployment webhook",
      "Service webhook",
      "ValidatingWebhookConfiguration widgets",
    ]);
  });

  it("keeps a resource before an operator that the program puts after it", () => {
    assert.deepEqual(awaitedBy(widget("one"), { isFirst: true }), [crd]);
  });

  it("leaves a Helm hook to its phase", () => {
    assert.deepEqual(awaitedBy(annotated(widget("one"), { "helm.sh/hook": "pre-install" })), [crd]);
  });
});

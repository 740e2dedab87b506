import assert from "node:assert/strict";
import { isKept } from "../../internal/kube/model/retention.ts";
import { annotated, configMap } from "../support/delivery/objects.ts";

describe("Helm's resource policy", () => {
  for (const [policy, expected] of [
    ["keep", true],
    [" Keep ", true],
    ["delete", false],
  ] as const) {
    it(`${expected ? "keeps" : "does not keep"} an object with the value "${policy}"`, () => {
      const object = annotated(configMap("settings"), { "helm.sh/resource-policy": policy });

      assert.equal(isKept(object), expected);
    });
  }
});

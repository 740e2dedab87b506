import assert from "node:assert/strict";
import { resources } from "../../../stacks/provider/resources/index.ts";
import { coveredTypes } from "./scenes.ts";

describe("the scenes of the provider's contract test", () => {
  it("cover every resource type of the provider", () => {
    assert.deepEqual(coveredTypes, new Set(resources.map(({ type }) => type)));
  });
});

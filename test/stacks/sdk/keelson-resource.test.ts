import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { KeelsonResource } from "../../../stacks/sdk/keelson-resource.ts";

describe("KeelsonResource", () => {
  it("keeps the line at which a transformation throws, and leaves later stack traces whole", async () => {
    await pulumi.runtime.setMocks({ newResource: () => ({ id: "", state: {} }), call: () => ({}) });
    const { stackTraceLimit } = Error;
    const refuse = (): never => {
      throw new Error("refused");
    };

    assert.throws(
      () => new KeelsonResource("keelson:index:SshKey", "key", {}, { transformations: [refuse] }),
      {
        stack: /refused\n\s+at refuse /,
      },
    );

    assert.equal(Error.stackTraceLimit, stackTraceLimit);
  });
});

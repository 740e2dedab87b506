import assert from "node:assert/strict";
import { takenNodePorts } from "../../../../internal/kube/model/immutable-fields.ts";

describe("takenNodePorts()", () => {
  const service = (name: string, spec: object) => ({
    apiVersion: "v1",
    kind: "Service",
    metadata: { name },
    spec,
  });

  it("finds a port that a dropped Service holds for its load balancer's health check", () => {
    const wanted = service("new", { ports: [{ port: 80, nodePort: 30_080 }] });
    const dropped = service("old", { healthCheckNodePort: 30_080 });

    const [problem] = takenNodePorts([wanted], [dropped]);

    assert.match(problem?.message ?? "", /node port 30080 belongs to Service "old"/);
  });
});

import assert from "node:assert/strict";
import type { ValueRecord } from "../../../stacks/provider/core/values.ts";
import { Harness } from "./support/harness.ts";
import { clusterHosts, controlPlane, services, worker } from "./support/inputs.ts";

const oidc = { issuer: "https://id.example.com", clientId: "kubernetes" };

function withSettings(inputs: ValueRecord, settings: ValueRecord): ValueRecord {
  return { ...inputs, cluster: { ...(inputs["cluster"] as ValueRecord), ...settings } };
}

describe("hardening and oidc in the provider", () => {
  let harness: Harness;

  beforeEach(async () => {
    harness = await Harness.start();
  });

  afterEach(() => {
    harness.stop();
  });

  for (const [type, inputs, properties] of [
    ["ControlPlane", controlPlane(), ["cluster.hardening", "cluster.oidc"]],
    ["ClusterServices", services(), ["cluster.hardening", "cluster.oidc"]],
    ["WorkerNode", worker(), ["cluster.hardening"]],
    ["ClusterEndpoint", { ...services(), hosts: clusterHosts().hosts }, ["cluster.hardening"]],
  ] as const) {
    it(`updates a ${type} for ${properties.join(" and ")}, and replaces nothing`, async () => {
      const { id, outputs } = await harness.create(type, inputs);

      const diff = await harness.diff(
        type,
        { id, inputs, outputs },
        withSettings(inputs, { hardening: "cis", oidc }),
      );

      assert.deepEqual(diff, { properties, replaces: [] });
    });
  }

  it("rejects an unknown level, and flags that conflict with oidc, before any host is changed", async () => {
    const flags = { apiServer: { extraArgs: { "authentication-config": "/own.yaml" } } };

    const failures = await harness.check(
      "ClusterHosts",
      withSettings(clusterHosts(), { hardening: true, oidc, controlPlane: flags }),
    );

    assert.match(failures.join("\n"), /hardening.*"cis"[^]*authentication-config.*cannot be combined/);
  });
});

import assert from "node:assert/strict";
import type { Provider } from "@pulumi/kubernetes/provider.js";
import kubernetes from "@pulumi/kubernetes/package.json" with { type: "json" };
import * as pulumi from "@pulumi/pulumi";
import { compareVersions } from "../../clusters/kubernetes-versions.ts";
import { createKubernetesProvider } from "../../stacks/cluster/kubernetes-provider.ts";
import { KubernetesObject } from "../../stacks/rendering/kubernetes-object.ts";
import { mockEngine, type MockedEngine } from "../support/engine/mocked-engine.ts";

describe(`With @pulumi/kubernetes ${kubernetes.version}`, () => {
  let engine: MockedEngine;

  beforeEach(async () => {
    engine = await mockEngine();
  });

  afterEach(() => {
    engine.close();
  });

  it("a cluster's provider takes over existing objects, and has the identifier that keeps it from being replaced", async () => {
    const needsOption = compareVersions(kubernetes.version, "4.29.0") >= 0;

    // Programs pass it to functions that take a k8s.Provider.
    const provider: Provider = createKubernetesProvider("edge", "kubeconfig", "edge-id", {});
    await engine.valueOf(provider.urn);

    const { upsertExistingObjects, clusterIdentifier } = engine.find("edge").inputs;
    assert.equal(upsertExistingObjects, needsOption ? "true" : undefined);
    assert.equal(clusterIdentifier, "edge-id");
  });

  it("an object reaches the provider without null fields, which versions treat differently", async () => {
    const claim = { metadata: { name: pulumi.output("data"), creationTimestamp: null } };
    const spec = { volumeClaimTemplates: [claim], replicas: 0, serviceName: "" };
    const object = { apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name: "db" }, spec };

    await engine.valueOf(new KubernetesObject("db", object, {}).urn);

    assert.deepEqual(engine.find("db").inputs["spec"], {
      volumeClaimTemplates: [{ metadata: { name: "data" } }],
      replicas: 0,
      serviceName: "",
    });
  });
});

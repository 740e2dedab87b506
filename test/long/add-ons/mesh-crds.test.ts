import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseAllDocuments } from "yaml";
import { render } from "../../../constructs/testing/index.ts";
import { applyObjects } from "../../../internal/kube/apply.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { goModule } from "../../../scripts/kubernetes/spec.ts";
import { describeLong } from "../../support/harness/long.ts";
import { meshSample } from "../../support/constructs/mesh-sample.ts";
import { definePublished } from "../../support/kube/published-crds.ts";
import { type RealApiServer, startRealApiServer } from "../../support/kube/real-api-server.ts";

const options = { fieldManager: "keelson-test" };

// No package holds Linkerd's CRDs, so only Istio is tested here.
describeLong("The objects for Istio, on an API server with Istio's CRDs", () => {
  let server: RealApiServer;
  const monitoring = { namespace: "monitoring", labels: {} };
  const sample = (): readonly KubeObject[] =>
    render(meshSample, { namespace: "default", profile: { kubernetes: "1.35", mesh: "istio", monitoring } })
      .objects;

  before(async () => {
    const file = join(
      goModule("istio.io/api", "1.32.0", true) ?? "",
      "kubernetes/customresourcedefinitions.gen.yaml",
    );
    const crds = parseAllDocuments(readFileSync(file, "utf8")).map((each) => each.toJS() as KubeObject);
    server = await startRealApiServer();
    await definePublished(server.client);
    await applyObjects(server.client, crds, options);
  });

  after(() => server.stop());

  it("are accepted, and stored without a dropped field", async () => {
    const objects = sample();
    const plurals: Readonly<Record<string, string>> = {
      PeerAuthentication: "peerauthentications",
      AuthorizationPolicy: "authorizationpolicies",
      VirtualService: "virtualservices",
      DestinationRule: "destinationrules",
    };

    await applyObjects(server.client, objects, options);

    const istio = objects.filter(({ apiVersion }) => apiVersion.includes("istio.io/"));
    assert.deepEqual(new Set(istio.map(({ kind }) => kind)), new Set(Object.keys(plurals)));
    for (const object of istio) {
      const path = `/apis/${object.apiVersion}/namespaces/default/${plurals[object.kind]}/${object.metadata.name}`;
      assert.partialDeepStrictEqual(await server.client.find(path), object);
    }
  });

  it("would be refused if they were wrong", async () => {
    const rule = JSON.stringify(sample().find(({ kind }) => kind === "DestinationRule"));
    const wrong = JSON.parse(rule.replace('"20s"', '"20 seconds"')) as KubeObject;

    await assert.rejects(applyObjects(server.client, [wrong], options), /baseEjectionTime/);
  });
});

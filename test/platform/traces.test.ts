import assert from "node:assert/strict";
import type { Late } from "../../constructs/index.ts";
import { render } from "../../constructs/testing/index.ts";
import { at, listAt } from "../../constructs/values/manifest-fields.ts";
import { planAddOns } from "../../platform/plan.ts";
import type { TracesOptions } from "../../platform/traces/options.ts";
import { validateAddOns } from "../../platform/validate.ts";
import { smallCluster } from "./cluster.ts";

function objectsOf(traces: TracesOptions<string>): (kind: string) => unknown {
  // Only Pulumi can render a late value, so a marked string takes its place.
  const cluster = {
    ...smallCluster,
    secret: (value: unknown) => `secret:${String(value)}` as unknown as Late<string>,
  };
  const [plan] = planAddOns({ traces }, cluster);
  const { objects } = render(plan?.render ?? assert.fail(), { namespace: "keelson-traces" });
  return (kind) => objects.find((object) => object.kind === kind);
}

describe("The traces add-on", () => {
  it("accepts spans from every namespace, and queries only from its clients", () => {
    const policy = objectsOf({ clients: ["grafana"] })("NetworkPolicy");

    const rules = listAt(policy, "spec", "ingress").map((rule) => [
      listAt(rule, "ports").map((port) => at(port, "port")),
      at(rule, "from"),
    ]);
    assert.deepEqual(rules, [
      [[4318, 4317], [{ namespaceSelector: {} }]],
      [[16_686], [{ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "grafana" } } }]],
    ]);
  });

  it("serves the URLs that it puts into the profile", () => {
    const [plan] = planAddOns({ traces: true }, smallCluster);
    const service = objectsOf({})("Service");

    const urls = listAt(service, "spec", "ports").map(
      (port) =>
        `http://${String(at(service, "metadata", "name"))}.keelson-traces:${String(at(port, "port"))}`,
    );
    assert.deepEqual(urls.slice(0, 2), [plan?.profile.traces?.endpoint, plan?.profile.traces?.grpcEndpoint]);
  });

  it("tells the gateway its pod, so that tracing starts without the API server", () => {
    const [plan] = planAddOns(
      { gateway: { definitions: false }, traces: true },
      { ...smallCluster, managedBy: "gcp" },
    );

    const app = render(plan!.render, { namespace: "keelson-gateway" });

    const [container] = listAt(app.get("Deployment"), "spec", "template", "spec", "containers");
    assert.partialDeepStrictEqual(listAt(container, "env"), [
      { name: "POD_NAMESPACE", valueFrom: { fieldRef: { fieldPath: "metadata.namespace" } } },
      { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
      {
        name: "OTEL_RESOURCE_ATTRIBUTES",
        value: "k8s.namespace.name=$(POD_NAMESPACE),k8s.pod.name=$(POD_NAME)",
      },
    ]);
  });

  it("keeps more traces if it has more memory", () => {
    assert.match(JSON.stringify(objectsOf({ memory: "1.5Gi" })("ConfigMap")), /max_traces\W+15360\b/);
  });

  it("forwards with two replicas, and passes the headers as secret variables", () => {
    const object = objectsOf({
      endpoint: "https://otlp.example.com",
      headers: { Authorization: "Bearer 1" },
    });

    assert.equal(at(object("Deployment"), "spec", "replicas"), 2);
    assert.match(JSON.stringify(object("Deployment")), /OTLP_HEADER_0\W+value\W+secret:Bearer 1/);
    assert.match(JSON.stringify(object("ConfigMap")), /Authorization\W+env:OTLP_HEADER_0/);
  });

  for (const [traces, message] of [
    [{ sample: 10 }, /platform\.traces\.sample.*from 0 to 1/],
    [{ endpoint: "otlp.example.com:4318" }, /platform\.traces\.endpoint.*http or https URL/],
    [{ endpoint: "https://otlp.example.com/v1/traces" }, /platform\.traces\.endpoint/],
    [{ endpoint: "https://me:hunter2@otlp.example.com" }, /^(?!.*hunter2).*without credentials/],
    [{ headers: { Authorization: "a" } }, /endpoint is not set/],
    [{ endpoint: "https://otlp.example.com", maxTraces: 100 }, /cannot both be set/],
  ] as const) {
    it(`rejects ${JSON.stringify(traces)}`, () => {
      assert.match(JSON.stringify(validateAddOns({ traces } as object, true)), message);
    });
  }
});

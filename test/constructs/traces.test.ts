import assert from "node:assert/strict";
import type { Chart } from "cdk8s";
import {
  Job,
  NodeAgent,
  type Profile,
  ScheduledJob,
  StatefulService,
  type TracesProfile,
  useDefaults,
  WebService,
  Worker,
} from "../../constructs/index.ts";
import { render } from "../../constructs/testing/index.ts";
import { at, listAt } from "../../constructs/values/manifest-fields.ts";
import { ownEnv } from "../support/constructs/constructs.ts";

const image = "ghcr.io/acme/app:1.4.2";
const collector: TracesProfile = {
  endpoint: "http://collector.otel:4318",
  grpcEndpoint: "http://collector.otel:4317",
  namespace: "otel",
};

type Rendered = ReturnType<typeof render>;

function renderWith(traces: TracesProfile | null, app: (chart: Chart) => unknown): Rendered {
  const profile: Profile = { kubernetes: "1.35", ...(traces && { traces }) };
  return render((chart) => void app(chart), { namespace: "shop", profile });
}

function worker(props: object, traces: TracesProfile | null = collector): Rendered {
  return renderWith(traces, (chart) => new Worker(chart, "app", { image, ...props }));
}

function variablesOf({ objects }: Rendered): Readonly<Record<string, unknown>> {
  const pod = objects
    .map((object) => at(at(object, "spec", "jobTemplate") ?? object, "spec", "template", "spec"))
    .find((spec) => spec !== undefined);
  const env = ownEnv(listAt(listAt(pod, "containers")[0], "env"));
  return Object.fromEntries(
    env.map((each) => [
      String(at(each, "name")),
      at(each, "value") ?? at(each, "valueFrom", "fieldRef", "fieldPath"),
    ]),
  );
}

function findingsOf({ findings }: Rendered): readonly string[] {
  return findings
    .filter(({ fieldPath }) => fieldPath.startsWith("traces"))
    .map(({ code, fieldPath }) => `${code} ${fieldPath}`);
}

describe("A workload's traces", () => {
  it("configure the OpenTelemetry SDK", () => {
    const app = worker({ traces: true });

    assert.deepEqual(Object.entries(variablesOf(app)), [
      ["OTEL_SERVICE_NAME", "app"],
      ["OTEL_RESOURCE_ATTRIBUTES_NAMESPACE", "metadata.namespace"],
      ["OTEL_RESOURCE_ATTRIBUTES_POD_NAME", "metadata.name"],
      [
        "OTEL_RESOURCE_ATTRIBUTES",
        "service.version=1.4.2,k8s.namespace.name=$(OTEL_RESOURCE_ATTRIBUTES_NAMESPACE),k8s.pod.name=$(OTEL_RESOURCE_ATTRIBUTES_POD_NAME)",
      ],
      ["OTEL_EXPORTER_OTLP_ENDPOINT", "http://collector.otel:4318"],
      ["OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf"],
      ["OTEL_TRACES_EXPORTER", "otlp"],
      ["OTEL_METRICS_EXPORTER", "none"],
      ["OTEL_LOGS_EXPORTER", "none"],
      ["OTEL_TRACES_SAMPLER", "parentbased_traceidratio"],
      ["OTEL_TRACES_SAMPLER_ARG", "1"],
    ]);
    assert.deepEqual(app.findings, worker({}).findings);
  });

  const kinds: Readonly<Record<string, (chart: Chart) => unknown>> = {
    WebService: (chart) => new WebService(chart, "app", { image, port: 8080 }),
    StatefulService: (chart) =>
      new StatefulService(chart, "app", {
        image,
        port: 8080,
        volumes: { data: { path: "/data", size: "1Gi" } },
      }),
    NodeAgent: (chart) => new NodeAgent(chart, "app", { image }),
    Job: (chart) => new Job(chart, "app", { image }),
    ScheduledJob: (chart) => new ScheduledJob(chart, "app", { image, schedule: "0 3 * * *" }),
  };
  for (const [kind, add] of Object.entries(kinds)) {
    it(`reach a ${kind} through useDefaults`, () => {
      const app = renderWith(collector, (chart) => {
        useDefaults(chart, { traces: true });
        add(chart);
      });

      assert.equal(variablesOf(app)["OTEL_SERVICE_NAME"], "app");
    });
  }

  for (const [name, props, profile, variable, value] of [
    [
      "use the gRPC endpoint",
      { traces: { protocol: "grpc" } },
      {},
      "OTEL_EXPORTER_OTLP_ENDPOINT",
      collector.grpcEndpoint,
    ],
    ["sample as the profile does", { traces: true }, { sample: 0.1 }, "OTEL_TRACES_SAMPLER_ARG", "0.1"],
    ["prefer their own rate", { traces: { sample: 0 } }, { sample: 0.1 }, "OTEL_TRACES_SAMPLER_ARG", "0"],
    ["yield to env", { traces: true, env: { OTEL_SERVICE_NAME: "own" } }, {}, "OTEL_SERVICE_NAME", "own"],
    ["set nothing if they are off", { traces: false }, {}, "OTEL_SERVICE_NAME", undefined],
  ] as const) {
    it(name, () => {
      assert.equal(variablesOf(worker(props, { ...collector, ...profile }))[variable], value);
    });
  }

  const tcp = (port: number): object => [{ port, protocol: "TCP" }];
  for (const [name, profile, rule, findings] of [
    [
      "a namespace",
      collector,
      { to: [{ namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "otel" } } }] },
      [],
    ],
    [
      "an IPv4 address",
      { endpoint: "http://10.0.0.5:4318" },
      { to: [{ ipBlock: { cidr: "10.0.0.5/32" } }], ports: tcp(4318) },
      [],
    ],
    [
      "an IPv6 address",
      { endpoint: "http://[fd00::5]" },
      { to: [{ ipBlock: { cidr: "fd00::5/128" } }], ports: tcp(80) },
      [],
    ],
    [
      "a host name",
      { endpoint: "https://otlp.example.com" },
      { ports: tcp(443) },
      ["host-unrestricted traces"],
    ],
  ] as const) {
    it(`open restricted egress to a collector at ${name}`, () => {
      const app = worker({ traces: true, access: { to: [] } }, profile);

      const policy = app.objects.find(({ kind }) => kind === "NetworkPolicy");
      assert.deepEqual(listAt(policy, "spec", "egress").slice(1), [rule]);
      assert.deepEqual(findingsOf(app), findings);
    });
  }

  for (const [name, traces, profile, finding] of [
    ["a cluster without a collector", true, null, "part-missing traces"],
    ["a percentage", { sample: 10 }, collector, "invalid-value traces.sample"],
    ["a misspelled property", { sampel: 1 }, collector, "unknown-property traces.sampel"],
    ["a string", "yes", collector, "invalid-value traces"],
    [
      "gRPC without its endpoint",
      { protocol: "grpc" },
      { endpoint: collector.endpoint },
      "invalid-value traces",
    ],
    [
      "an endpoint with a password",
      true,
      { endpoint: "http://me:word@collector:4318" },
      "invalid-value traces",
    ],
    [
      "an endpoint with the path of spans",
      true,
      { endpoint: "http://collector/v1/traces" },
      "invalid-value traces",
    ],
    ["a percentage in the profile", true, { ...collector, sample: 5 }, "invalid-value traces"],
    ["an endpoint without a scheme", true, { endpoint: "collector:4318" }, "invalid-value traces"],
  ] as const) {
    it(`report ${name}`, () => {
      assert.deepEqual(findingsOf(worker({ traces }, profile)), [finding]);
    });
  }
});

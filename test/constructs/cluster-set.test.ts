import assert from "node:assert/strict";
import type { Chart } from "cdk8s";
import {
  type Application,
  type ImportedService,
  type Profile,
  StatefulService,
  useClusterSet,
  useProfile,
  WebService,
  type WebServiceProps,
  Worker,
} from "../../constructs/index.ts";
import {
  appOf,
  appFindingsOf,
  newChart,
  objectOf,
  validWebProps,
  ownEnv,
} from "../support/constructs/constructs.ts";
import { assertGolden } from "../support/harness/golden.ts";
import { validWorkloads } from "../support/constructs/workloads.ts";

type Implementation = Profile["clusterSet"];
const image = "ghcr.io/acme/app:1.4.2";
const nodes = ["192.0.2.10/32", "192.0.2.11/32"];

function chartIn(clusterSet: Implementation, namespace = "shop"): Chart {
  const chart = newChart({ namespace });
  useProfile(chart, { kubernetes: "1.35", ...(clusterSet && { clusterSet }) });
  return chart;
}

function exporter(clusterSet: Implementation, props: object = {}, namespace = "shop"): WebService {
  const given = { ...validWebProps, expose: "clusterSet", ...props } as WebServiceProps;
  return new WebService(chartIn(clusterSet, namespace), "api", given);
}

function importer(
  clusterSet: Implementation,
  api: Partial<ImportedService> = {},
  { isRestricted = true, isTold = true } = {},
): Application {
  const chart = chartIn(clusterSet, "web");
  if (isTold) useClusterSet(chart, { cidrs: nodes });
  return new Worker(chart, "worker", {
    image,
    uses: { api: { imported: "api", namespace: "shop", ...api } },
    ...(isRestricted && { access: { to: [] } }),
  });
}

/** What differs for a service that is exported. */
const manifests = (application: Application): string =>
  appOf(application)
    .synthYaml()
    .split("---\n")
    .filter((text) => /^kind: (Service|ServiceExport|NetworkPolicy)$/m.test(text))
    .join("---\n");
const codes = (application: Application): readonly string[] =>
  appFindingsOf(application).map(({ code, fieldPath }) => `${code} ${fieldPath}`);
const egressOf = (application: Application): unknown =>
  objectOf(application, "NetworkPolicy").spec?.egress?.slice(1);

describe("a service that is exported to a cluster set", () => {
  it("is an annotated NodePort Service without an MCS controller", () => {
    const service = exporter("nodePort", { access: {} });

    assert.deepEqual(codes(service), []);
    assertGolden("cluster-set/exported-by-node-port.yaml", manifests(service));
  });

  it("gets a ServiceExport with an MCS controller", () => {
    const service = exporter("mcs", { access: {} });

    assert.deepEqual(codes(service), []);
    assertGolden("cluster-set/exported-by-mcs.yaml", manifests(service));
  });

  it("keeps an explicit node port, and is exported only on request", () => {
    const pinned = objectOf(
      exporter("nodePort", { expose: { nodePort: 30_090, clusterSet: true } }),
      "Service",
    );
    const alone = objectOf(exporter("nodePort", { expose: { nodePort: 30_090 } }), "Service");

    assert.equal(pinned.spec?.ports?.[0]?.nodePort, 30_090);
    assert.deepEqual(pinned.metadata?.annotations, { "keelson.dev/exported": "true" });
    assert.equal(alone.metadata?.annotations, undefined);
  });

  it("can belong to a StatefulService, whose headless Service is unchanged", () => {
    const props = { ...validWorkloads.statefulService, expose: "clusterSet" } as const;
    const service = new StatefulService(chartIn("nodePort"), "db", props);

    assert.equal(objectOf(service, "Service").spec?.type, "NodePort");
    assert.deepEqual(codes(service), []);
    assert.equal(
      appOf(service)
        .synthYaml()
        .match(/type: NodePort/g)?.length,
      1,
    );
  });

  it("is reported without a cluster set in the profile, or if its name and namespace are too long", () => {
    assert.deepEqual(codes(exporter(undefined)), ["cluster-set-missing expose"]);
    assert.deepEqual(codes(exporter("nodePort", {}, "n".repeat(58))), []);
    assert.deepEqual(codes(exporter("nodePort", {}, "n".repeat(59))), ["invalid-name expose"]);
    assert.deepEqual(codes(exporter("mcs", {}, "n".repeat(59))), []);
  });

  it("is reported for an invalid expose value", () => {
    assert.deepEqual(codes(exporter("nodePort", { expose: { nodePort: "any", clusterSet: "yes" } })), [
      "wrong-type expose.clusterSet",
    ]);
    const props = { ...validWorkloads.statefulService, expose: "everywhere" as never };
    assert.deepEqual(codes(new StatefulService(chartIn("nodePort"), "db", props)), ["invalid-value expose"]);
  });
});

describe("a service that is imported from a cluster set", () => {
  it("sets the cluster set host name, the port, and an HTTP URL for the default port", () => {
    const env = (port?: number): unknown =>
      ownEnv(
        objectOf(
          new WebService(chartIn("nodePort"), "web", {
            ...validWebProps,
            uses: { api: { imported: "api", namespace: "shop", ...(port && { port }) } },
          }),
          "Deployment",
        ).spec?.template.spec?.containers[0]?.env,
      );

    assert.deepEqual(env(), [
      { name: "API_HOST", value: "api.shop.svc.clusterset.local" },
      { name: "API_PORT", value: "80" },
      { name: "API_URL", value: "http://api.shop.svc.clusterset.local" },
    ]);
    assert.deepEqual(env(5432), [
      { name: "API_HOST", value: "api.shop.svc.clusterset.local" },
      { name: "API_PORT", value: "5432" },
    ]);
  });

  it("allows egress to the other clusters' node ports and to its local pods", () => {
    const worker = importer("nodePort");

    assert.deepEqual(codes(worker), []);
    assert.deepEqual(egressOf(worker), [
      {
        to: [
          {
            namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": "shop" } },
            podSelector: { matchLabels: { "app.kubernetes.io/name": "api" } },
          },
        ],
      },
      {
        to: nodes.map((cidr) => ({ ipBlock: { cidr } })),
        ports: [{ port: 30_000, endPort: 32_767, protocol: "TCP" }],
      },
    ]);
  });

  it("allows egress to the pod CIDRs with MCS, or to all addresses with a warning", () => {
    const named = importer("mcs", { cidrs: ["10.32.0.0/16"] });
    const anyone = importer("mcs");

    assert.deepEqual(codes(named), []);
    assert.deepEqual((egressOf(named) as unknown[]).at(-1), { to: [{ ipBlock: { cidr: "10.32.0.0/16" } }] });
    assert.deepEqual(codes(anyone), ["host-unrestricted uses.api"]);
    assert.deepEqual(objectOf(anyone, "NetworkPolicy").spec?.egress, [{}]);
  });

  it("needs the other clusters' addresses only if egress is restricted", () => {
    assert.deepEqual(codes(importer("nodePort", {}, { isTold: false })), ["cluster-set-missing uses.api"]);
    assert.deepEqual(codes(importer("nodePort", {}, { isTold: false, isRestricted: false })), []);
    assert.deepEqual(codes(importer(undefined)), ["cluster-set-missing uses.api"]);
  });

  it("reports each invalid property", () => {
    const wrong = { imported: "Api", namespace: "", port: 0, cidrs: ["shop"], host: "shop" } as never;

    assert.deepEqual(codes(importer("nodePort", wrong)), [
      "unknown-property uses.api.host",
      "invalid-name uses.api.imported",
      "invalid-name uses.api.namespace",
      "invalid-value uses.api.port",
      "invalid-value uses.api.cidrs.0",
    ]);
  });
});

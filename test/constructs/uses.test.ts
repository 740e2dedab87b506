import assert from "node:assert/strict";
import { App, Chart } from "cdk8s";
import fc from "fast-check";
import { SecretRef, StatefulService, WebService, Worker } from "../../constructs/index.ts";
import type { EnvVar, NetworkPolicy } from "../../constructs/kubernetes/types.ts";
import { variableName } from "../../constructs/networking/uses/variables.ts";
import {
  appFindingsOf,
  newChart,
  objectOf,
  validWebProps,
  ownEnv,
} from "../support/constructs/constructs.ts";
import { validWorkloads } from "../support/constructs/workloads.ts";

const image = "ghcr.io/acme/app:1.4.2";
const callerOf = (name: string): object => ({
  podSelector: { matchLabels: { "app.kubernetes.io/name": name } },
});

describe("uses", () => {
  it("sets the host, port and URL of a WebService", () => {
    const chart = newChart();
    const web = new WebService(chart, "web", { ...validWebProps, ports: { admin: 9000 } });
    const worker = new Worker(chart, "worker", {
      image,
      uses: { web, webAdmin: { service: web, port: "admin", scheme: "https", path: "/v1" } },
    });
    assert.deepEqual(envOf(worker), [
      { name: "WEB_HOST", value: "web.shop" },
      { name: "WEB_PORT", value: "80" },
      { name: "WEB_URL", value: "http://web.shop" },
      { name: "WEB_ADMIN_HOST", value: "web.shop" },
      { name: "WEB_ADMIN_PORT", value: "9000" },
      { name: "WEB_ADMIN_URL", value: "https://web.shop:9000/v1" },
    ]);
    assert.deepEqual(appFindingsOf(worker), []);
  });

  it("sets extra values, and a URL only if the scheme is known", () => {
    const chart = newChart();
    const db = new StatefulService(chart, "db", { ...validWorkloads.statefulService, access: {} });
    const secret = new SecretRef("db-app", { keys: ["password"] });
    const values = { password: secret.value("password") };
    const worker = new Worker(chart, "worker", {
      image,
      uses: { db, orderDb: { service: db, values, scheme: "postgres" } },
    });
    assert.deepEqual(envOf(worker).slice(2), [
      { name: "ORDER_DB_HOST", value: "db.shop" },
      { name: "ORDER_DB_PORT", value: "5432" },
      { name: "ORDER_DB_URL", value: "postgres://db.shop:5432" },
      { name: "ORDER_DB_PASSWORD", valueFrom: { secretKeyRef: { name: "db-app", key: "password" } } },
    ]);
    assert.deepEqual(envOf(worker)[1], { name: "DB_PORT", value: "5432" });
  });

  it("does not override env", () => {
    const chart = newChart();
    const web = new WebService(chart, "web", validWebProps);
    const worker = new Worker(chart, "worker", {
      image,
      uses: { web },
      env: { WEB_URL: "http://localhost" },
    });
    assert.deepEqual(
      envOf(worker).map(({ name, value }) => `${name}=${value}`),
      ["WEB_HOST=web.shop", "WEB_PORT=80", "WEB_URL=http://localhost"],
    );
  });

  it("allows only that port in both NetworkPolicies, plus DNS", () => {
    const chart = newChart();
    const web = new WebService(chart, "web", { ...validWebProps, ports: { admin: 9000 }, access: {} });
    const worker = new Worker(chart, "worker", {
      image,
      init: { migrate: { image, uses: { admin: { service: web, port: "admin" } } } },
      access: { to: [] },
    });
    const ports = [{ port: 9000, protocol: "TCP" }];
    assert.deepEqual(policyOf(web).ingress, [{ ports, from: [callerOf("worker")] }]);
    assert.deepEqual(policyOf(worker).egress?.slice(1), [{ to: [callerOf("web")], ports }]);
    assert.equal(policyOf(worker).egress?.[0]?.ports?.[0]?.port, 53);
    assert.deepEqual(envOf(worker), [], "only the container that uses it gets the variables");
  });

  it("uses a namespace-qualified host name across namespaces", () => {
    const app = new App();
    const db = new StatefulService(new Chart(app, "data", { namespace: "data" }), "db", {
      ...validWorkloads.statefulService,
      access: {},
    });
    const worker = new Worker(new Chart(app, "shop", { namespace: "shop" }), "worker", {
      image,
      uses: { db },
      access: { to: [] },
    });
    assert.equal(envOf(worker)[0]?.value, "db.data");
    const peer = (namespace: string, name: string): object => ({
      namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
      ...callerOf(name),
    });
    assert.deepEqual(policyOf(worker).egress?.at(-1)?.to, [peer("data", "db")]);
    assert.deepEqual(policyOf(db).ingress?.[0]?.from?.slice(1), [peer("shop", "worker")]);
  });

  it("allows an external service by its CIDRs, or by port alone with a warning", () => {
    const to = (cidrs?: readonly string[]): Worker =>
      new Worker(newChart(), "worker", {
        image,
        uses: { db: { host: "db.example.com", port: 5432, scheme: "postgres", ...(cidrs && { cidrs }) } },
        access: { to: [] },
      });
    const ports = [{ port: 5432, protocol: "TCP" }];
    const known = to(["203.0.113.0/24"]);
    assert.deepEqual(policyOf(known).egress?.slice(1), [
      { to: [{ ipBlock: { cidr: "203.0.113.0/24" } }], ports },
    ]);
    assert.deepEqual(appFindingsOf(known), []);
    const unknown = to();
    assert.deepEqual(policyOf(unknown).egress?.slice(1), [{ ports }]);
    assert.deepEqual(
      appFindingsOf(unknown).map(({ code, fieldPath }) => [code, fieldPath]),
      [["host-unrestricted", "uses.db.host"]],
    );
  });

  it("allows only that address for an IP host", () => {
    const openFor = (host: string): unknown =>
      policyOf(
        new Worker(newChart(), "worker", { image, uses: { db: { host, port: 1 } }, access: { to: [] } }),
      ).egress?.[1]?.to;
    assert.deepEqual(openFor("203.0.113.7"), [{ ipBlock: { cidr: "203.0.113.7/32" } }]);
    assert.deepEqual(openFor("2001:db8::7"), [{ ipBlock: { cidr: "2001:db8::7/128" } }]);
  });

  it("leaves unrestricted egress unchanged", () => {
    const chart = newChart();
    const web = new WebService(chart, "web", validWebProps);
    assert.deepEqual(policyOf(new Worker(chart, "worker", { image, uses: { web } })).egress, [{}]);
  });

  it("generates valid shell variable names for any key", () => {
    fc.assert(
      fc.property(fc.stringMatching(/^[a-zA-Z][a-zA-Z0-9-]{0,20}$/), (name) => {
        assert.match(`${variableName(name)}_HOST`, /^[A-Z][A-Z0-9_]*$/);
        assert.equal(variableName(name).replaceAll("_", ""), name.replaceAll("-", "").toUpperCase());
      }),
    );
    assert.equal(variableName("orderDb"), "ORDER_DB");
    assert.equal(variableName("order-db2"), "ORDER_DB2");
  });
});

function envOf(worker: Worker): readonly EnvVar[] {
  return ownEnv(objectOf(worker, "Deployment").spec?.template.spec?.containers[0]?.env);
}

function policyOf(workload: Parameters<typeof objectOf>[0]): NonNullable<NetworkPolicy["spec"]> {
  return objectOf(workload, "NetworkPolicy").spec as NonNullable<NetworkPolicy["spec"]>;
}

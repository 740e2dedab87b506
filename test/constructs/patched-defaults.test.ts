import assert from "node:assert/strict";
import { NodeAgent, Route, strategicPatch, useProfile, WebService, Worker } from "../../constructs/index.ts";
import type { Container, PodSpec } from "../../constructs/kubernetes/types.ts";
import {
  appOf,
  appFindingsOf,
  newChart,
  objectOf,
  validWebProps,
  webService,
  ownEnv,
} from "../support/constructs/constructs.ts";
import { workload } from "../support/constructs/workloads.ts";

const logs = { name: "logs", hostPath: { path: "/var/log" } } as const;

describe("A patch beside defaults", () => {
  it("keeps mounted volumes when it replaces the list", () => {
    const agent = new NodeAgent(newChart(), "agent", { image: "a:1", patch: { pod: { volumes: [logs] } } });
    assert.deepEqual(volumesOf(objectOf(agent, "DaemonSet").spec?.template.spec), ["tmp", "logs"]);
    assert.deepEqual(appFindingsOf(agent), []);
  });

  it("keeps them in every kind of workload, and drops unmounted ones", () => {
    const patch = {
      pod: { volumes: [logs] },
      container: { volumeMounts: [{ name: "logs", mountPath: "/l" }] },
    };
    const stateful = workload("statefulService", { patch: { pod: { volumes: [logs] } } });
    assert.deepEqual(volumesOf(objectOf(stateful, "StatefulSet").spec?.template.spec), ["tmp", "logs"]);
    const scheduled = workload("scheduledJob", { patch: { pod: { volumes: [logs] } } });
    const { spec } = objectOf(scheduled, "CronJob").spec?.jobTemplate.spec?.template ?? {};
    assert.deepEqual(volumesOf(spec), ["tmp", "logs"]);
    const worker = workload("worker", { patch });
    assert.deepEqual(volumesOf(objectOf(worker, "Deployment").spec?.template.spec), ["logs"]);
  });

  it("is reported if it removes a volume that is still mounted", () => {
    const worker = workload("worker", {
      patch: { pod: strategicPatch<PodSpec>({ volumes: [{ name: "tmp", $patch: "delete" }] }) },
    });
    const [finding, ...others] = appFindingsOf(worker);
    assert.deepEqual(others, []);
    assert.equal(finding?.message, 'the container mounts volume "tmp", which the pod does not define');
  });

  it("is reflected in uses, the service's URL and routes", () => {
    const chart = newChart();
    useProfile(chart, { kubernetes: "1.35", ingress: { className: "nginx", namespace: "ingress" } });
    const ports = [{ name: "web", port: 8000, targetPort: "http" }] as const;
    const web = new WebService(chart, "web", { ...validWebProps, patch: { service: { spec: { ports } } } });
    const worker = new Worker(chart, "worker", { image: "a:1", uses: { web } });
    new Route(chart, "route", { host: "shop.example.com", to: web });

    const env = Object.fromEntries(ownEnv(containerOf(worker).env).map(({ name, value }) => [name, value]));
    assert.deepEqual(env, { WEB_HOST: "web.shop", WEB_PORT: "8000", WEB_URL: "http://web.shop:8000" });
    assert.equal(web.url, "http://web.shop:8000");
    assert.match(appOf(web).synthYaml(), /service:\n +name: web\n +port:\n +number: 8000/);
  });

  it("is reflected in NetworkPolicies if it changes the container port", () => {
    const chart = newChart();
    const container = { ports: [{ name: "http", containerPort: 9000 }] };
    const web = new WebService(chart, "web", { ...validWebProps, patch: { container } });
    const worker = new Worker(chart, "worker", { image: "a:1", uses: { web }, access: { to: [] } });

    const ports = [{ port: 9000, protocol: "TCP" }];
    assert.deepEqual(
      objectOf(web, "NetworkPolicy").spec?.ingress?.map((rule) => rule.ports),
      [ports],
    );
    assert.deepEqual(objectOf(worker, "NetworkPolicy").spec?.egress?.at(-1)?.ports, ports);
  });

  it("that adds a load balancer is reported if the NetworkPolicy blocks its clients", () => {
    const patch = { service: { spec: { type: "LoadBalancer" } } } as const;
    const shut = appFindingsOf(webService({ patch }));
    assert.deepEqual(
      shut.map(({ code, severity, fieldPath }) => [code, severity, fieldPath]),
      [["half-open", "warning", "spec.type"]],
    );
    for (const caller of ["anywhere", { cidr: "203.0.113.0/24" }])
      assert.deepEqual(appFindingsOf(webService({ patch, access: { from: [caller] } })), []);
    assert.deepEqual(appFindingsOf(webService({ expose: "loadBalancer", access: {} })), []);
  });

  it("that sets runAsUser 0 with runAsNonRoot is reported", () => {
    const container = { securityContext: { runAsUser: 0 } };
    const codes = appFindingsOf(webService({ patch: { container } })).map(({ code }) => code);
    assert.deepEqual(codes, ["root-refused"]);
    const rootful = { securityContext: { runAsUser: 0, runAsNonRoot: false } };
    assert.deepEqual(appFindingsOf(webService({ patch: { container: rootful } })), []);
  });
});

function volumesOf(pod: PodSpec | undefined): readonly string[] {
  return (pod?.volumes ?? []).map(({ name }) => name);
}

function containerOf(worker: Worker): Container {
  const container = objectOf(worker, "Deployment").spec?.template.spec?.containers[0];
  assert.ok(container);
  return container;
}

import assert from "node:assert/strict";
import { App, Chart } from "cdk8s";
import fc from "fast-check";
import {
  capacityOf,
  type CapacityReport,
  describeCapacity,
  NodeAgent,
  type NodePool,
  RawObject,
  StatefulService,
  useProfile,
  WebService,
  jsonPatch,
  Worker,
  type WorkerProps,
} from "../../constructs/index.ts";
import { KeelsonError } from "../../internal/errors.ts";
import { validWebProps } from "../support/constructs/constructs.ts";
import { assertGolden } from "../support/harness/golden.ts";

const image = "ghcr.io/acme/app:1.4.2";
const general: NodePool = { count: 3, cpu: 4, memory: "16Gi", zones: ["a", "b", "c"] };

describe("capacityOf()", () => {
  it("says that an app fits, and where its pods would run", () => {
    const report = capacityOf(shop({ general }));
    assert.equal(report.fits, true);
    assertGolden("capacity/fits.txt", `${describeCapacity(report)}\n`);
  });

  it("reports unschedulable pods with the reason", () => {
    const report = capacityOf(shop({ general: { ...general, count: 1, cpu: 1 } }));
    assert.equal(report.fits, false);
    assertGolden("capacity/short.txt", `${describeCapacity(report)}\n`);
  });

  it("counts autoscaler maximums and surge at peak, and the minimum at rest", () => {
    const count = (load: "peak" | "rest"): unknown => {
      const { chart } = newApp({ general });
      new Worker(chart, "app", { image, autoscale: { min: 2, max: 8 } });
      return capacityOf(chart, { load }).workloads[0]?.pods;
    };
    assert.deepEqual([count("peak"), count("rest")], [10, 2]);
  });

  it("schedules DaemonSet pods first, on every eligible node", () => {
    const { chart } = newApp({
      general,
      gpu: { ...general, count: 1, taints: [{ key: "gpu", effect: "NoSchedule" }] },
    });
    new NodeAgent(chart, "agent", { image });
    new NodeAgent(chart, "logs", { image, nodes: { tolerate: [] } });
    const [agent, logs] = capacityOf(chart).workloads;
    assert.equal(agent?.pods, 4);
    assert.deepEqual(logs?.places, { "general-1": 1, "general-2": 1, "general-3": 1 });
  });

  it("packs pods tightly if they do not fit otherwise, and says so", () => {
    const { chart } = newApp({ general: { count: 2, cpu: 4, memory: "64Gi" } });
    const put = (id: string, cpu: number, memory: "1Gi" | "40Gi", replicas: number): void => {
      const allow = [{ code: "single-replica", reason: "a test" }] as const;
      const strategy = { type: "Recreate", rollingUpdate: null } as const;
      const props: WorkerProps = {
        image,
        size: { cpu, memory },
        replicas,
        allow,
        spread: "none",
        patch: { deployment: { spec: { strategy } } },
      };
      new Worker(chart, id, props);
    };
    put("small", 1, "1Gi", 4);
    put("large", 3.5, "1Gi", 1);
    const report = capacityOf(chart);
    assert.deepEqual([report.fits, report.packing], [true, "spread"], "large pods come first");
  });

  it("honours required spread, and reports the pods that cannot meet it", () => {
    const { chart } = newApp({ general: { ...general, count: 2 } });
    const required = {
      requiredDuringSchedulingIgnoredDuringExecution: [
        {
          topologyKey: "kubernetes.io/hostname",
          labelSelector: { matchLabels: { "app.kubernetes.io/name": "app" } },
        },
      ],
    };
    new Worker(chart, "app", {
      image,
      replicas: 3,
      patch: { pod: { affinity: { podAntiAffinity: required } } },
    });
    const [app] = capacityOf(chart, { load: "rest" }).workloads;
    assert.deepEqual([app?.pods, app?.missing, app?.places], [3, 1, { "general-1": 1, "general-2": 1 }]);
  });

  const rule = (kind: string, labelSelector: object): object => ({
    affinity: {
      [kind]: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { labelSelector, topologyKey: "kubernetes.io/hostname" },
        ],
      },
    },
  });
  const selectors = {
    matchLabels: (app: string) => ({ matchLabels: { app } }),
    matchExpressions: (app: string) => ({
      matchExpressions: [{ key: "app", operator: "In", values: [app] }],
    }),
  };
  for (const [form, select] of Object.entries(selectors)) {
    it(`avoids only the pods that an anti-affinity with ${form} selects`, () => {
      const web = (avoided: string, others = {}): unknown => {
        const { missing, reason } = fitOfWeb(rule("podAntiAffinity", select(avoided)), 1, others);
        return [missing, reason];
      };
      const reason = "every eligible node with room is excluded by pod anti-affinity";

      assert.deepEqual(web("db"), [0, undefined]);
      assert.deepEqual(web("web"), [2, reason]);
      assert.deepEqual(web("db", { db: "200m" }), [3, reason]);
    });
  }

  it("follows affinity to a smaller pod, and assumes that another app meets any other affinity", () => {
    const spec = rule("podAffinity", selectors.matchLabels("db"));

    assert.deepEqual(fitOfWeb(spec, 3, { db: "10m" }).places, { "general-1": 3 });
    assert.equal(fitOfWeb(spec, 3).missing, 0);
  });

  it("gives each pod with a host port its own node", () => {
    const containers = [{ name: "web", image, ports: [{ containerPort: 80, hostPort: 80 }] }];

    assert.match(fitOfWeb({ containers }, 2).reason ?? "", /host port TCP\/80/);
  });

  it("assumes that labels which Kubernetes sets match, and that nodes without a zone share one", () => {
    const zones = {
      maxSkew: 1,
      topologyKey: "topology.kubernetes.io/zone",
      whenUnsatisfiable: "DoNotSchedule",
      labelSelector: selectors.matchLabels("web"),
    };
    const spec = { nodeSelector: { "kubernetes.io/arch": "arm64" }, topologySpreadConstraints: [zones] };

    assert.equal(fitOfWeb(spec, 2).missing, 0);
    assert.match(fitOfWeb({ nodeSelector: { disk: "ssd" } }, 2).reason ?? "", /lacks the label disk=ssd/);
  });

  it("honours zone spread constraints", () => {
    const { chart } = newApp({ general: { ...general, count: 3 } });
    new StatefulService(chart, "db", { ...validWebProps, replicas: 6, spread: "required", volumes: {} });
    const [db] = capacityOf(chart).workloads;
    assert.deepEqual(db?.places, { "general-1": 2, "general-2": 2, "general-3": 2 });
  });

  it("counts a tainted node as an empty domain only for a constraint that ignores taints, as the scheduler does", () => {
    const gpu: NodePool = {
      count: 1,
      cpu: 4,
      memory: "16Gi",
      taints: [{ key: "gpu", effect: "NoSchedule" }],
    };
    const { chart } = newApp({ general: { ...general, count: 6 }, gpu });
    const pod = jsonPatch({ op: "remove", path: "/topologySpreadConstraints/0/nodeTaintsPolicy" });
    new Worker(chart, "app", { image, replicas: 7, spread: "required", patch: { pod } });
    new Worker(chart, "honoring", { image, replicas: 7, spread: "required" });

    const [app, honoring] = capacityOf(chart, { load: "rest" }).workloads;

    assert.equal(honoring?.missing, 0);
    assert.equal(app?.missing, 1);
    assert.match(app.reason ?? "", /topology spread constraint/);
  });

  it("names the largest pod and the largest node", () => {
    const { biggestPod, biggestNode } = capacityOf(
      shop({ general, large: { count: 1, cpu: 16, memory: "64Gi" } }),
    );
    assert.equal(biggestPod?.workload, "db");
    assert.deepEqual([biggestNode?.pool, biggestNode?.amounts["cpu"]], ["large", "16"]);
  });

  it("accepts nodes as an option, and throws without any", () => {
    const { chart } = newApp();
    assert.throws(
      () => capacityOf(chart),
      (error) => KeelsonError.is(error) && /no node pools are described/.test(error.message),
    );
    assert.equal(capacityOf(chart, { nodes: { general } }).nodes.length, 3);
  });

  it("never overcommits a node, loses no pod, and is deterministic", () => {
    const worker = fc.record({
      cpu: fc.integer({ min: 1, max: 30 }),
      memory: fc.integer({ min: 1, max: 12 }),
      replicas: fc.integer({ min: 2, max: 9 }),
    });
    const pool = fc.record({
      count: fc.integer({ min: 1, max: 4 }),
      cpu: fc.integer({ min: 1, max: 8 }),
      memory: fc.integer({ min: 1, max: 32 }),
    });
    fc.assert(
      fc.property(
        fc.array(worker, { minLength: 1, maxLength: 5 }),
        fc.array(pool, { minLength: 1, maxLength: 3 }),
        (workers, pools) => {
          const build = (): CapacityReport => {
            const nodes = pools.map(
              ({ count, cpu, memory }, index) =>
                [`p${index}`, { count, cpu, memory: `${memory}Gi` }] as const,
            );
            const { chart } = newApp(Object.fromEntries(nodes));
            workers.forEach(({ cpu, memory, replicas }, index) => {
              new Worker(chart, `w${index}`, {
                image,
                replicas,
                size: { cpu: `${cpu * 100}m`, memory: `${memory}Gi` },
              });
            });
            return capacityOf(chart, { load: "rest" });
          };
          const report = build();
          for (const { share } of report.nodes) assert.ok(share <= 1);
          for (const { pods, missing, places } of report.workloads) {
            assert.equal(pods, missing + Object.values(places).reduce((sum, own) => sum + own, 0));
          }
          assert.equal(
            report.fits,
            report.workloads.every(({ missing }) => missing === 0),
          );
          assert.deepEqual(build(), report);
        },
      ),
      { numRuns: 30 },
    );
  });
});

function newApp(nodes?: Readonly<Record<string, NodePool>>): { readonly chart: Chart } {
  const app = new App();
  useProfile(app, { kubernetes: "1.35", ...(nodes && { nodes }) });
  return { chart: new Chart(app, "shop", { namespace: "shop" }) };
}

/** Schedules three web pods of 100m on nodes without zones, beside one pod of each other app, given with its CPU request. */
function fitOfWeb(
  spec: object,
  count: number,
  others: Readonly<Record<string, string>> = {},
): CapacityReport["workloads"][number] {
  const { chart } = newApp({ general: { count, cpu: 8, memory: "16Gi" } });
  for (const [name, cpu] of Object.entries({ web: "100m", ...others })) {
    const labels = { app: name };
    const pod = {
      containers: [{ name, image, resources: { requests: { cpu } } }],
      ...(name === "web" && spec),
    };
    new RawObject(chart, name, {
      apiVersion: "apps/v1",
      kind: "Deployment",
      metadata: { name },
      spec: {
        replicas: name === "web" ? 3 : 1,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: pod },
      },
    });
  }
  return capacityOf(chart, { load: "rest" }).workloads[0]!;
}

function shop(nodes: Readonly<Record<string, NodePool>>): Chart {
  const { chart } = newApp(nodes);
  new WebService(chart, "web", { ...validWebProps, autoscale: { max: 6 } });
  new Worker(chart, "mailer", { image, size: "medium" });
  new StatefulService(chart, "db", {
    ...validWebProps,
    size: "large",
    replicas: 3,
    volumes: { data: { path: "/data", size: "10Gi" } },
  });
  new NodeAgent(chart, "agent", { image });
  return chart;
}

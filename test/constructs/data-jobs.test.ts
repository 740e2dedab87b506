import assert from "node:assert/strict";
import type { Chart } from "cdk8s";
import {
  capacityOf,
  FlinkJob,
  type FlinkJobProps,
  type Profile,
  RawObject,
  registerCrds,
  SecretRef,
  SparkJob,
  type SparkJobProps,
  strategicPatch,
  WebService,
} from "../../constructs/index.ts";
import { render, type Rendering } from "../../constructs/testing/index.ts";
import { at, listAt, podPartsOf } from "../../constructs/values/manifest-fields.ts";
import { podSecurityViolations } from "../../constructs/checks/rules/pod-security.ts";
import { parseCrds } from "../../platform/crds.ts";
import { crds } from "../../platform/spark/crds.ts";
import { planAddOns } from "../../platform/plan.ts";
import { smallCluster } from "../platform/cluster.ts";

const image = "ghcr.io/acme/job:1.4.2";
const profile: Profile = {
  kubernetes: "1.35",
  spark: { namespace: "keelson-spark" },
  flink: { namespace: "flink-operator" },
  monitoring: { namespace: "monitoring", labels: {} },
};

const spark = (chart: Chart, props: Partial<SparkJobProps> = {}): SparkJob =>
  new SparkJob(chart, "job", { image, main: "/app/report.py", ...props });
const flink = (chart: Chart, props: Partial<FlinkJobProps> = {}): FlinkJob =>
  new FlinkJob(chart, "job", { image, version: "1.20", jar: "/app/clicks.jar", ...props });
const rendered = (add: (chart: Chart) => unknown): Rendering => render(add, { profile });
const findings = ({ findings: all }: Rendering): readonly string[] => [
  ...new Set(all.map(({ code, fieldPath }) => `${code} ${fieldPath}`)),
];
const ownPods = [{ podSelector: { matchLabels: { "app.kubernetes.io/name": "job" } } }];

for (const [kind, job] of [
  ["SparkApplication", spark],
  ["FlinkDeployment", flink],
] as const) {
  const podsOf = (app: Rendering) => podPartsOf(app.get(kind)).map(({ spec }) => spec);

  describe(`The construct for a ${kind}`, () => {
    it("reports a malformed list of peers", () => {
      const found = (to: unknown) => findings(rendered((chart) => job(chart, { access: { to: to as [] } })));

      assert.ok(found(5).includes("invalid-value access.to"));
      assert.ok(found([null]).includes("invalid-value access.to.0"));
      assert.ok(found([5]).includes("invalid-value access.to.0"));
    });

    it("renders two restricted pod templates with a numeric user, and no findings", () => {
      const app = rendered((chart) => job(chart, { metrics: true }));

      assert.deepEqual(findings(app), []);
      assert.deepEqual(podsOf(app).map(podSecurityViolations), [[], []]);
      for (const pod of podsOf(app))
        assert.equal(typeof at(listAt(pod, "containers")[0], "securityContext", "runAsUser"), "number");
    });

    it("names the missing operator", () => {
      assert.deepEqual(findings(render((chart) => job(chart))), ["operator-missing "]);
    });

    it("gives both pods the variables of uses, and opens both NetworkPolicies", () => {
      const app = rendered((chart) => {
        const api = new WebService(chart, "api", { image, port: 8080, health: { ready: "/" } });
        job(chart, { uses: { api }, access: { to: [{ cidr: "10.0.0.1/32", ports: [6443] }] } });
      });

      assert.deepEqual(findings(app), []);
      assert.deepEqual(
        podsOf(app).map((pod) => JSON.stringify(pod).includes('"API_URL"')),
        [true, true],
      );
      app.expect("NetworkPolicy", { metadata: { name: "api" }, spec: { ingress: [{ from: ownPods }] } });
      const egress = listAt(app.get("NetworkPolicy", "job"), "spec", "egress");
      assert.deepEqual(egress.at(-1), { to: ownPods });
      assert.deepEqual(egress.at(-2)?.["ports"], [{ port: 8080, protocol: "TCP" }]);
    });

    it("gives both pods the mesh's proxy if the job uses a service with mtls", () => {
      const add = (chart: Chart): void => {
        const api = new WebService(chart, "api", { image, port: 8080, health: { ready: "/" }, mtls: true });
        job(chart, { uses: { api } });
      };

      const app = render(add, { profile: { ...profile, mesh: "istio" } });

      assert.deepEqual(findings(app), []);
      assert.deepEqual(
        podPartsOf(app.get(kind)).map(({ labels }) => labels["sidecar.istio.io/inject"]),
        ["true", "true"],
      );
      assert.match(JSON.stringify(app.get("AuthorizationPolicy")), /\/sa\/job"/);
    });

    it("keeps the API server reachable when egress is restricted", () => {
      const app = rendered((chart) => job(chart, { access: { to: [] } }));

      assert.deepEqual(findings(app), ["host-unrestricted rights"]);
      assert.match(JSON.stringify(app.get("NetworkPolicy")), /6443/);
    });

    it("does not take object storage on port 443 for the API server", () => {
      for (const peer of [{ host: "s3.example.com" }, { cidr: "203.0.113.0/24", ports: [443] }]) {
        const app = rendered((chart) => job(chart, { access: { to: [peer] } }));

        assert.match(JSON.stringify(app.get("NetworkPolicy")), /6443/);
      }
    });

    it("limits the size of none of the engine's folders", () => {
      assert.doesNotMatch(JSON.stringify(rendered((chart) => job(chart)).get(kind)), /sizeLimit/);
    });

    it("applies patches to both pod templates, and keeps their mounted volumes", () => {
      const container = strategicPatch({ volumeMounts: [{ name: "cache", mountPath: "/cache" }] });
      const pod = { volumes: [{ name: "cache", emptyDir: {} }] };

      const app = rendered((chart) => job(chart, { patch: { container, pod } }));

      assert.deepEqual(findings(app), []);
      for (const spec of podsOf(app)) {
        const mounts = listAt(listAt(spec, "containers")[0], "volumeMounts").map(({ name }) => name);
        assert.ok(mounts.includes("tmp") && mounts.includes("cache"));
      }
    });

    it("validates patched pod templates without the CRD", () => {
      const app = rendered((chart) => job(chart, { patch: { pod: { hostNetwrok: true } as never } }));

      assert.deepEqual(
        app.findings.map(({ code }) => code),
        ["unknown-field", "unknown-field"],
      );
    });

    it("refuses a volume that only one node can mount", () => {
      const app = rendered((chart) => job(chart, { volumes: { data: { path: "/data", size: "1Gi" } } }));

      app.expectFindings("volume-contended");
    });
  });
}

describe("SparkJob", () => {
  it("renders what the operator's CRD accepts", () => {
    const app = rendered((chart) => {
      registerCrds(chart, ...parseCrds(crds));
      spark(chart, { mainClass: "a.B", args: ["x"], config: { "spark.a": 1 }, retries: "always" });
    });

    assert.deepEqual(findings(app), []);
    app.expect("SparkApplication", {
      spec: { arguments: ["x"], sparkConf: { "spark.a": "1" }, restartPolicy: { type: "Always" } },
    });
  });

  for (const [main, memory, heap, overhead] of [
    ["/a.jar", "1Gi", "640m", "384m"],
    ["/a.jar", "11Gi", "10240m", "1024m"],
    ["/a.py", "7Gi", "5120m", "2048m"],
  ] as const) {
    it(`divides ${memory} for ${main} into a heap of ${heap} and the overhead`, () => {
      const app = rendered((chart) =>
        spark(chart, { main, mainClass: "a.B", executorSize: { cpu: "1500m", memory } }),
      );

      app.expect("SparkApplication", {
        spec: { executor: { cores: 2, coreRequest: "1500m", memory: heap, memoryOverhead: overhead } },
      });
    });
  }

  it("mounts the token only in the driver", () => {
    const pods = podPartsOf(rendered((chart) => spark(chart)).get("SparkApplication"));

    assert.deepEqual(
      pods.map(({ spec }) => spec["automountServiceAccountToken"]),
      [true, false],
    );
  });

  it("counts every executor for the cluster's capacity", () => {
    const fits = (executors: number): boolean => {
      let isFitting = false;
      rendered((chart) => {
        spark(chart, { executors });
        isFitting = capacityOf(chart, { nodes: { all: { count: 1, cpu: 4, memory: "16Gi" } } }).fits;
      });
      return isFitting;
    };

    assert.deepEqual([fits(3), fits(4)], [true, false]);
  });

  it("leaves the partial pod templates of other SparkApplications alone", () => {
    const manifest = {
      apiVersion: "sparkoperator.k8s.io/v1beta2",
      kind: "SparkApplication",
      spec: { driver: { template: { spec: { serviceAccountName: "theirs" } } } },
    };

    assert.deepEqual(findings(rendered((chart) => new RawObject(chart, "raw", manifest))), [
      "unchecked-kind kind",
    ]);
  });

  const invalid: readonly (readonly [object, string])[] = [
    [{ main: "report.py" }, "invalid-value main"],
    [{ main: "/app/report.jar" }, "invalid-value mainClass"],
    [{ executors: 0 }, "invalid-value executors"],
    [{ retries: "never" }, "invalid-value retries"],
    [{ driverSize: "medium" }, "invalid-value driverSize"],
    [{ size: "large" }, "unknown-property size"],
    [{ config: { "spark.executor.memory": "4g" } }, "invalid-value config.spark.executor.memory"],
    [{ config: { "spark.a": {} } }, "invalid-value config.spark.a"],
    [
      { config: { "spark.hadoop.fs.s3a.secret.key": "abcdefgh" } },
      "secret-suspected config.spark.hadoop.fs.s3a.secret.key",
    ],
    [{ metrics: { port: 1 } }, "invalid-value metrics"],
    [{ name: "a".repeat(57) }, "invalid-name name"],
  ];
  for (const [props, expected] of invalid) {
    it(`reports ${expected}`, () => {
      assert.deepEqual(findings(rendered((chart) => spark(chart, props))), [expected]);
    });
  }
});

describe("The Spark add-on", () => {
  it("renders without findings, with room for the packages of jobs", () => {
    const [plan] = planAddOns({ spark: true }, smallCluster);

    const app = render(plan?.render ?? assert.fail(), { namespace: "keelson-spark" });

    assert.deepEqual(findings(app), []);
    assert.deepEqual(podPartsOf(app.get("Deployment", "spark-operator"))[0]?.spec["volumes"], [
      { name: "tmp", emptyDir: { sizeLimit: "2Gi" } },
    ]);
  });
});

describe("FlinkJob", () => {
  it("upgrades with savepoints, and is highly available, once it has state", () => {
    const credentials = new SecretRef("bucket");
    const state = { url: "s3://state/clicks/", endpoint: "https://s3.example.com", credentials } as const;

    const app = rendered((chart) => flink(chart, { state }));

    assert.deepEqual(findings(app), []);
    app.expect("FlinkDeployment", {
      spec: {
        flinkVersion: "v1_20",
        job: { jarURI: "local:///app/clicks.jar", upgradeMode: "savepoint" },
        flinkConfiguration: {
          "state.savepoints.dir": "s3://state/clicks/savepoints",
          "high-availability.type": "kubernetes",
          "s3.endpoint": "https://s3.example.com",
        },
      },
    });
    for (const { spec } of podPartsOf(app.get("FlinkDeployment"))) {
      assert.deepEqual(listAt(listAt(spec, "containers")[0], "env")[1], {
        name: "AWS_SECRET_ACCESS_KEY",
        valueFrom: { secretKeyRef: { name: "bucket", key: "AWS_SECRET_ACCESS_KEY" } },
      });
    }
  });

  it("restarts a job without state, and keeps artifacts off the read-only root", () => {
    const flinkConfiguration = {
      "restart-strategy.type": "exponential-delay",
      "user.artifacts.base-dir": "/tmp/artifacts",
    };

    rendered((chart) => flink(chart)).expect("FlinkDeployment", { spec: { flinkConfiguration } });
  });

  it("admits its own pods, and the operator only on the REST port", () => {
    const namespaceSelector = { matchLabels: { "kubernetes.io/metadata.name": "flink-operator" } };

    assert.deepEqual(at(rendered((chart) => flink(chart)).get("NetworkPolicy"), "spec", "ingress"), [
      { from: ownPods },
      { from: [{ namespaceSelector }], ports: [{ port: 8081, protocol: "TCP" }] },
    ]);
  });

  it("reports a second job with the same state folder", () => {
    const app = rendered((chart) => {
      for (const [id, folder] of Object.entries({ a: "clicks", b: "orders", c: "clicks/" }))
        new FlinkJob(chart, id, {
          image,
          version: "1.20",
          jar: "/app/a.jar",
          state: { url: `s3://state/${folder}` },
        });
    });

    assert.deepEqual(
      app.findings.map(({ constructPath, fieldPath }) => `${constructPath} ${fieldPath}`),
      ["test/c state.url"],
    );
  });

  const invalid: readonly (readonly [object, string])[] = [
    [{ version: "1.20.1" }, "invalid-value version"],
    [{ version: 1.2 }, "invalid-value version"],
    [{ jar: "s3://jars/a.jar" }, "invalid-value jar"],
    [{ upgrade: "savepoint" }, "invalid-value upgrade"],
    [{ state: "s3://state" }, "invalid-value state"],
    [{ state: { url: "file:///state" } }, "invalid-value state.url"],
    [{ state: { url: "s3://key:secret@state" } }, "invalid-value state.url"],
    [{ state: { url: "gs://state", credentials: new SecretRef("a") } }, "invalid-value state.credentials"],
    [{ state: { url: "s3://state", interval: 5 } }, "unknown-property state.interval"],
    [{ name: "a".repeat(46) }, "invalid-name name"],
  ];
  for (const [props, expected] of invalid) {
    it(`reports ${expected} for ${JSON.stringify(props)}`, () => {
      assert.deepEqual(findings(rendered((chart) => flink(chart, props))), [expected]);
    });
  }
});

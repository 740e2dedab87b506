import assert from "node:assert/strict";
import { WebService } from "../../../constructs/index.ts";
import { type AddOnKey, addOns } from "../../../platform/registry.ts";
import { AksCluster } from "../../../stacks/clouds/aks/index.ts";
import { EksCluster } from "../../../stacks/clouds/eks/index.ts";
import { GkeCluster } from "../../../stacks/clouds/gke/index.ts";
import { type Cluster, Platform, type PlatformArgs, Workload } from "../../../stacks/index.ts";
import { parseUrn } from "../../../stacks/pulumi-internals/urn.ts";
import { type MockedRun, mockedRun } from "../../support/clouds/mocked-runs.ts";

const base = { kubernetes: "1.35", pools: { general: { size: "small", price: 1 } } } as const;

/** What the services' own documentation says, so that it can disagree with keelson's table. */
const services = {
  EKS: {
    declare: () => new EksCluster("cloud", { ...base, zones: ["eu-central-1a", "eu-central-1b"] }),
    hasMetricsServer: false,
    needsQuota: false,
  },
  GKE: {
    declare: () => new GkeCluster("cloud", { ...base, zones: ["europe-west3-a"] }),
    hasMetricsServer: true,
    needsQuota: true,
  },
  AKS: {
    declare: () => new AksCluster("cloud", { ...base, location: "swedencentral" }),
    hasMetricsServer: true,
    needsQuota: false,
  },
};

/** A new add-on does not compile until it has a row. MetalLB has its own test, because it is refused. */
const installed: Readonly<Record<Exclude<AddOnKey, "loadBalancer">, PlatformArgs[AddOnKey]>> = {
  gateway: true,
  certificates: true,
  storage: true,
  metrics: true,
  monitoring: true,
  logs: true,
  traces: true,
  rollouts: true,
  // It has to download its charts.
  postgres: false,
  spark: true,
};

const scaled = (cluster: Cluster): Workload =>
  new Workload("shop", {
    clusters: [cluster],
    app: (chart) => {
      new WebService(chart, "web", {
        image: "acme/web:1",
        health: { ready: "/" },
        access: { from: ["namespace"] },
        port: 8080,
        autoscale: { min: 2, max: 8, cpu: 60 },
      });
    },
  });

/** The namespaces of the objects that name a critical PriorityClass, also in an embedded pod template. */
function criticalNamespaces(run: MockedRun, isQuota: boolean): readonly unknown[] {
  const objects = run
    .manifests()
    .filter(
      (object) =>
        (object.kind === "ResourceQuota") === isQuota &&
        /system-(node|cluster)-critical/.test(JSON.stringify(object)),
    );
  return [...new Set(objects.map(({ metadata }) => metadata.namespace))];
}

function count(run: MockedRun, kind: string): number {
  return run.manifests().filter((object) => object.kind === kind).length;
}

for (const [name, { declare, hasMetricsServer, needsQuota }] of Object.entries(services)) {
  describe(`the add-ons on ${name}`, () => {
    let run: MockedRun;

    before(async () => {
      run = await mockedRun(() => scaled(new Platform(declare(), installed as PlatformArgs)));
    });

    it("are all installed without a warning, apart from those that the service brings", () => {
      const expected = Object.keys(addOns)
        .filter((key) => (installed as Record<string, unknown>)[key])
        .filter((key) => key !== "metrics" || !hasMetricsServer)
        .map((key) => `cloud-${key}`);

      assert.deepEqual([run.error, run.warnings], ["", ""]);
      assert.deepEqual(
        run.all("Workload").map((each) => each.name),
        [...expected, "shop"].toSorted(),
      );
      assert.equal(count(run, "APIService"), hasMetricsServer ? 0 : 1);
    });

    it("have a quota for critical pods exactly where the service demands one", () => {
      assert.deepEqual(criticalNamespaces(run, true), needsQuota ? criticalNamespaces(run, false) : []);
      assert.notEqual(criticalNamespaces(run, false).length, 0);
    });

    it("keep their data on the service's disks", () => {
      const classes = JSON.stringify(run.manifests()).match(/(?<="storageClassName":")[^"]+/g) ?? [];

      assert.match([...new Set(classes)].join(), /^(ebs-csi-default-sc|standard-rwo|managed-csi)$/);
    });

    it("adapt in the same way in a Platform around another one", async () => {
      const nested = await mockedRun(
        () => new Platform(new Platform(declare(), {}), { metrics: true, storage: true }),
      );

      assert.equal(count(nested, "APIService"), hasMetricsServer ? 0 : 1);
      assert.equal(count(nested, "ResourceQuota"), needsQuota ? 1 : 0);
    });

    it("add storage classes to the profile, and replace none of the service's", async () => {
      const classes = { local: "keelson-local", standard: "mine" };

      const { error } = await mockedRun(() => {
        const cluster = declare();
        const { storage } = new Platform(cluster, { storage: { classes } }).profile;
        assert.deepEqual(storage, { ...cluster.profile.storage, local: "keelson-local" });
      });

      assert.equal(error, "");
    });

    it("refuse a second load balancer or CSI driver", async () => {
      for (const args of [
        { loadBalancer: { addresses: ["10.0.0.9"] } },
        { loadBalancer: "cloud" },
        { storage: "cloud" },
      ] as const)
        assert.match(
          (await mockedRun(() => new Platform(declare(), args))).error,
          new RegExp(`${name} already provides the cloud`),
        );
    });

    it(`${hasMetricsServer ? "are not needed" : "are missed"} by an app that scales with its CPU usage`, async () => {
      const { warnings } = await mockedRun(() => scaled(declare()));

      assert.equal(warnings.includes("no metrics add-on"), !hasMetricsServer);
    });
  });
}

describe("a managed cluster", () => {
  const arm = { ...base, zones: ["europe-west3-a"], pools: { arm: { size: "t2a-standard-4" } } };
  const spot = { ...base, location: "swedencentral", pools: { cheap: { size: "small", spot: true } } };
  const rows: Readonly<Record<string, readonly [() => Cluster, RegExp]>> = {
    "warns of add-ons on GKE's arm64 nodes": [
      () => new GkeCluster("cloud", arm),
      /add-ons certificates, .*kubernetes\.io\/arch/,
    ],
    "runs them there without the taint": [() => new GkeCluster("cloud", { ...arm, armTaint: false }), /^$/],
    "warns of add-ons on AKS's spot nodes": [
      () => new AksCluster("cloud", spot),
      /No pool .*scalesetpriority/,
    ],
  };
  for (const [title, [declare, warning]] of Object.entries(rows)) {
    it(title, async () => {
      assert.match(
        (await mockedRun(() => new Platform(declare(), { certificates: true }))).warnings,
        warning,
      );
    });
  }

  it("points to Platform if it gets the argument platform", () => {
    assert.throws(() => new GkeCluster("cloud", { ...arm, platform: {} } as never), /new Platform\(cluster/);
  });
});

describe("the metrics add-on that a stack has on GKE", () => {
  it("stays until the program removes it, with a warning", async () => {
    const state = [
      { ...parseUrn("urn:pulumi:stack::project::keelson:index:Workload::cloud-metrics"), outputs: {} },
    ];

    const run = await mockedRun(() => new Platform(services.GKE.declare(), { metrics: true }), { state });

    assert.equal(count(run, "APIService"), 1);
    assert.match(run.warnings, /GKE runs its own metrics-server.* Remove metrics/);
  });
});

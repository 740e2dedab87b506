import assert from "node:assert/strict";
import * as pulumi from "@pulumi/pulumi";
import { WebService } from "../../../constructs/index.ts";
import type { Chart } from "cdk8s";
import { stillAwaited } from "../../../stacks/components/workloads/objects-engine/still-awaited.ts";
import { Workload } from "../../../stacks/components/workloads/workload.ts";
import { backendsOf } from "../../../stacks/components/workloads/objects-engine/backends.ts";
import { type MockedEngine, mockEngine } from "../../support/engine/mocked-engine.ts";
import { deployMocked, mockedCluster, web } from "../../support/engine/mocked-workload.ts";

class Consumer extends pulumi.CustomResource {}

const labels = { app: "web" };
const metadata = { name: "web", namespace: "shop" };
const service = { apiVersion: "v1", kind: "Service", metadata, spec: { selector: labels } };
const pods = {
  apiVersion: "apps/v1",
  kind: "Deployment",
  metadata,
  spec: { template: { metadata: { labels } } },
};
const annotated = (key: string, value: string): object => ({
  metadata: { ...metadata, annotations: { [key]: value } },
});

describe("backendsOf", () => {
  it("names every workload whose pods a Service selects", () => {
    const objects = [service, pods, { ...pods, kind: "Job" }, { ...pods, kind: "StatefulSet" }];

    assert.deepEqual(backendsOf({ objects, explicit: [] }, 0), [1, 3]);
  });

  const rows: Readonly<Record<string, readonly [service: object, pods?: object, asked?: number[]]>> = {
    "has a load balancer": [{ spec: { selector: labels, type: "LoadBalancer" } }],
    "is headless": [{ spec: { selector: labels, clusterIP: "None" } }],
    "has no selector": [{ spec: {} }],
    "selects other pods": [{ spec: { selector: { app: "other" } } }],
    "is in another namespace": [{ metadata: { name: "web", namespace: "other" } }],
    "asks to be waited for": [annotated("pulumi.com/skipAwait", "false")],
    "has pods that nobody waits for": [{}, annotated("pulumi.com/skipAwait", "true")],
    "comes before another object": [{}, {}, [0]],
  };
  for (const [what, [ofService, ofPods, asked = []]] of Object.entries(rows)) {
    it(`names none for a Service that ${what}`, () => {
      const objects = [
        { ...service, ...ofService },
        { ...pods, ...ofPods },
      ];

      assert.deepEqual(backendsOf({ objects, explicit: [[], asked] }, 0), []);
    });
  }
});

describe("The Service of a workload", () => {
  let engine: MockedEngine;

  afterEach(() => {
    engine.close();
  });

  it("has an address that depends on the Service alone", async () => {
    engine = await mockEngine();
    const app = (chart: Chart): void => void new WebService(chart, "web", web);
    const { addresses } = new Workload("shop", { engine: "objects", clusters: [mockedCluster("edge")], app });

    await new Promise((resolve) =>
      new Consumer("test:index:Consumer", "consumer", { addresses }).urn.apply(resolve),
    );

    assert.deepEqual(engine.find("consumer").dependsOn, ["edge/shop/Service/shop/web"]);
  });

  const deployed = { "keelson:index:Workload": { addresses: {} } };
  for (const [what, remembered, unawaited] of [
    ["is not waited for itself", {}, ["edge/shop/Service/shop/web"]],
    [
      "stays so in later runs",
      { ...deployed, "keelson:index:StartedRun": { skipsWaits: true } },
      ["edge/shop/Service/shop/web"],
    ],
    ["stays as an earlier release made it", deployed, []],
  ] as const) {
    it(what, async () => {
      engine = await mockEngine({ remembered });

      await deployMocked("shop", {
        engine: "objects",
        clusters: [mockedCluster("edge")],
        app: (chart) => void new WebService(chart, "web", web),
      });

      const skipping = engine.objects().filter(({ inputs }) => JSON.stringify(inputs).includes("skipAwait"));
      assert.deepEqual(
        skipping.map(({ name }) => name),
        unawaited,
      );
    });
  }
});

describe("a PersistentVolumeClaim", () => {
  const name = "edge/shop/PersistentVolumeClaim/shop/web-data";
  let engine: MockedEngine;

  afterEach(() => {
    engine.close();
  });

  it("is not awaited, because the provider would hang on one that is already Bound", async () => {
    engine = await mockEngine();
    const volumes = { data: { path: "/data", size: "1Gi" } } as const;

    await deployMocked("shop", {
      engine: "objects",
      clusters: [mockedCluster("edge")],
      app: (chart) =>
        void new WebService(chart, "web", { image: web.image, port: 8080, replicas: 1, volumes }),
    });

    assert.match(JSON.stringify(engine.find(name).inputs), /skipAwait/);
  });
});

describe("stillAwaited", () => {
  const [claim, service] = ["edge/shop/PersistentVolumeClaim/shop/data", "edge/shop/Service/shop/web"];
  const objects = { [service]: "same", [claim]: "same" };

  for (const [title, record, expected] of [
    ["lists the Services of the first release, which recorded nothing", {}, [service]],
    ["lists Services and claims of a release that awaited both", { objects }, [service, claim]],
    ["reads the record of a release that awaited only claims", { objects, skipsWaits: true }, [claim]],
    [
      "reads the record of a release that listed the claims",
      { objects, skipsWaits: true, awaitedClaims: [] },
      [],
    ],
    ["keeps an object that has not changed", { objects, awaited: [claim] }, [claim]],
    [
      "drops an object with its next change",
      { objects: { ...objects, [service]: "old" }, awaited: [service] },
      [],
    ],
  ] as const) {
    it(title, () => {
      assert.deepEqual(stillAwaited(objects, record, true), expected);
    });
  }

  it("lists nothing for a new Workload", () => {
    assert.deepEqual(stillAwaited(objects, {}, false), []);
  });
});

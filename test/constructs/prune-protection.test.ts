import assert from "node:assert/strict";
import { ApiObject, App as StockApp, Chart, JsonPatch, Testing } from "cdk8s";
import { parseAllDocuments } from "yaml";
import {
  App,
  Postgres,
  RawObject,
  StatefulService,
  useProfile,
  Volume,
  Worker,
} from "../../constructs/index.ts";
import { render } from "../../constructs/testing/index.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";

const image = "ghcr.io/acme/shop:1.4.2";
const syncOptions = "argocd.argoproj.io/sync-options";
const protection = {
  "helm.sh/resource-policy": "keep",
  "kustomize.toolkit.fluxcd.io/prune": "disabled",
  [syncOptions]: "Prune=false,Delete=false",
};
const fromYaml = (text: string): KubeObject[] =>
  parseAllDocuments(text).map((each) => each.toJS() as KubeObject);

function chartIn(app: StockApp): Chart {
  const chart = new Chart(app, "shop", { namespace: "shop", disableResourceNameHashes: true });
  new RawObject(chart, "shop", { apiVersion: "v1", kind: "Namespace" });
  return chart;
}

function protectedIn(objects: readonly KubeObject[]): readonly string[] {
  return objects
    .filter(({ metadata }) =>
      Object.entries(protection).every(([key, value]) => metadata.annotations?.[key] === value),
    )
    .map(({ kind, metadata }) => `${kind} ${metadata.name}`)
    .sort();
}

describe("prune protection in synthesized manifests", () => {
  const ways = {
    "cdk8s' App": [StockApp, (chart: Chart) => fromYaml(StockApp.of(chart).synthYaml())],
    "keelson's App": [App, (chart: Chart) => fromYaml(App.of(chart).synthYaml())],
    "Testing.synth": [StockApp, (chart: Chart) => Testing.synth(chart) as KubeObject[]],
    "the test kit's render": [StockApp, (chart: Chart) => render(chart).objects as KubeObject[]],
  } as const;
  for (const [name, [AppClass, synth]] of Object.entries(ways)) {
    it(`marks retained claims and their Namespace with ${name}`, () => {
      const chart = chartIn(new AppClass());
      new Volume(chart, "uploads", { size: "1Gi" });
      new Volume(chart, "scratch", { size: "1Gi", whenDeleted: "Delete" });
      new Worker(chart, "mailer", {
        image,
        replicas: 1,
        volumes: { spool: { size: "1Gi", path: "/spool" } },
      });

      const objects = synth(chart);

      const claims = ["PersistentVolumeClaim mailer-spool", "PersistentVolumeClaim uploads"];
      assert.deepEqual(protectedIn(objects), ["Namespace shop", ...claims]);
      assert.deepEqual(synth(chart), objects);
    });
  }

  it("marks a Postgres cluster, unless its data may be deleted", () => {
    const [kept, deleted] = (["Retain", "Delete"] as const).map((whenDeleted) => {
      const chart = chartIn(new StockApp());
      useProfile(chart, { kubernetes: "1.35", postgres: { namespace: "cnpg-system", backups: true } });
      new Postgres(chart, "db", { version: 17, size: "1Gi", whenDeleted });
      return Testing.synth(chart) as KubeObject[];
    });

    assert.ok(protectedIn(kept ?? []).includes("Cluster db"));
    assert.doesNotMatch(JSON.stringify(deleted), /fluxcd|argoproj/);
  });

  it("marks the Namespace of a StatefulSet's claims, and leaves their immutable templates alone", () => {
    const chart = chartIn(new StockApp());
    new StatefulService(chart, "db", {
      image,
      port: 5432,
      volumes: { data: { size: "1Gi", path: "/data" } },
    });

    const objects = Testing.synth(chart) as KubeObject[];

    assert.deepEqual(protectedIn(objects), ["Namespace shop"]);
    assert.doesNotMatch(
      JSON.stringify(objects.find(({ kind }) => kind === "StatefulSet")),
      /fluxcd|argoproj/,
    );
  });

  it("marks a kept custom resource and its CRD, also if a JSON patch sets the annotations", () => {
    const chart = chartIn(new StockApp());
    const versions = [
      { name: "v1", served: true, storage: true, schema: { openAPIV3Schema: { type: "object" } } },
    ];
    new RawObject(chart, "crd", {
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: "stores.acme.example" },
      spec: {
        group: "acme.example",
        scope: "Namespaced",
        names: { kind: "Store", plural: "stores" },
        versions,
      },
    });
    new ApiObject(chart, "store", { apiVersion: "acme.example/v1", kind: "Store" }).addJsonPatch(
      JsonPatch.add("/metadata/annotations", { "helm.sh/resource-policy": "keep" }),
    );

    assert.deepEqual(protectedIn(Testing.synth(chart) as KubeObject[]), [
      "CustomResourceDefinition stores.acme.example",
      "Namespace shop",
      "Store shop-store",
    ]);
  });

  it("adds to the sync options of a patch, whose own choices win", () => {
    const chart = chartIn(new StockApp());
    const annotations = { [syncOptions]: "Validate=false, Prune=confirm" };
    new Volume(chart, "uploads", { size: "1Gi", patch: { claim: { metadata: { annotations } } } });

    const claim = (Testing.synth(chart) as KubeObject[]).find(({ kind }) => kind === "PersistentVolumeClaim");

    assert.equal(claim?.metadata.annotations?.[syncOptions], "Validate=false,Prune=confirm,Delete=false");
  });
});

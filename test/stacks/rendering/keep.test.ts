import assert from "node:assert/strict";
import { App, Chart } from "cdk8s";
import {
  StatefulService,
  type StatefulServiceProps,
  Volume,
  type VolumeProps,
} from "../../../constructs/index.ts";
import { keptOf } from "../../../internal/kube/model/retention.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import { validWebProps } from "../../support/constructs/constructs.ts";
import { namespace, widget, widgetDefinition } from "../../support/delivery/objects.ts";

const volumes = { data: { path: "/data", size: "1Gi" } } as const;

describe("keptOf()", () => {
  const cases: readonly (readonly [string, (chart: Chart) => unknown, readonly string[]])[] = [
    ["a volume and its namespace", addVolume({ size: "1Gi" }), ["Namespace", "PersistentVolumeClaim"]],
    ["nothing of a volume that goes", addVolume({ size: "1Gi", whenDeleted: "Delete" }), []],
    ["the namespace of pods with volumes", addService({ volumes }), ["Namespace"]],
    [
      "nothing of volumes that go with their service",
      addService({ volumes, retention: { whenDeleted: "Delete" } }),
      [],
    ],
    ["nothing of pods without volumes", addService({ volumes: {} }), []],
  ];

  it("keeps the CRD and the namespace of a custom resource that any of the annotations keeps", () => {
    const { metadata, ...rest } = widget("db");
    const annotations = { "cli-utils.sigs.k8s.io/on-remove": "keep" };
    const objects = [
      namespace("shop"),
      widgetDefinition(),
      { ...rest, metadata: { ...metadata, annotations } },
    ];

    assert.deepEqual(objects.filter(keptOf(objects)), objects);
  });

  for (const [title, build, kept] of cases) {
    it(`keeps ${title}`, () => {
      const chart = new Chart(new App(), "shop", { namespace: "shop" });
      build(chart);
      const namespaces = ["shop", "other"].map((name) => ({
        apiVersion: "v1",
        kind: "Namespace",
        metadata: { name },
      }));
      const objects = [...namespaces, ...(chart.toJson() as KubeObject[])];
      assert.deepEqual(
        objects.filter(keptOf(objects)).map(({ kind }) => kind),
        kept,
      );
    });
  }
});

function addVolume(props: VolumeProps) {
  return (chart: Chart): unknown => new Volume(chart, "uploads", props);
}

function addService(props: Pick<StatefulServiceProps, "volumes" | "retention">) {
  return (chart: Chart): unknown => new StatefulService(chart, "db", { ...validWebProps, ...props });
}

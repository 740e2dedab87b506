import assert from "node:assert/strict";
import { imagesOf } from "../../../stacks/rendering/images.ts";

describe("the images of an object", () => {
  const pod = {
    containers: [{ image: "web:1" }],
    initContainers: [{ image: "init", imagePullPolicy: "Never" }],
  };
  const test = { annotations: { "helm.sh/hook": "test" } };
  const rows = [
    [
      "those of a pod spec at any depth",
      { spec: { jobTemplate: { spec: { template: { spec: pod } } } } },
      ["web:1", "init"],
    ],
    ["that of an image volume", { spec: { volumes: [{ image: { reference: "model:2" } }] } }, ["model:2"]],
    [
      "a custom resource's, if it has a tag",
      { spec: { imageName: "pg:17", disk: { image: "ubuntu" } } },
      ["pg:17"],
    ],
    [
      "none from data or labels",
      { data: { image: "a:1" }, spec: { template: { metadata: { labels: { image: "a:1" } } } } },
      [],
    ],
    ["none of a Helm test, which never runs", { metadata: { name: "t", ...test }, spec: pod }, []],
    ["none from a CRD's defaults", { kind: "CustomResourceDefinition", spec: { default: pod } }, []],
  ] as const;
  const object = { apiVersion: "v1", kind: "Thing", metadata: { name: "thing" } };

  for (const [title, fields, expected] of rows) {
    it(`are ${title}`, () => {
      assert.deepEqual(
        imagesOf({ ...object, ...fields }).map(({ image }) => image),
        expected,
      );
    });
  }

  it("are always pulled by their policy, or by the default for a missing or latest tag", () => {
    const images = ["a:1", "host:5000/a", "a:latest", `a@sha256:${"0".repeat(64)}`].map((image) => ({
      image,
    }));
    const containers = [
      ...images,
      { image: "a:1", imagePullPolicy: "Always" },
      { image: "a", imagePullPolicy: "IfNotPresent" },
    ];
    const withPod = { ...object, spec: { containers } };

    assert.deepEqual(
      imagesOf(withPod).map(({ isAlwaysPulled }) => isAlwaysPulled),
      [false, true, true, false, true, false],
    );
  });
});

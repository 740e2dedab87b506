import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { EksCluster } from "../../../stacks/clouds/eks/index.ts";
import { dataTemplate, useHelm, writeChart } from "../../support/charts/charts.ts";
import { mockedClouds } from "../../support/clouds/mocked-clouds.ts";
import { describeLong } from "../../support/harness/long.ts";

/** Stands in for upstream's chart, and shows the values that it would get. */
const template = dataTemplate(
  "ConfigMap",
  "values",
  "data",
  'selector: "{{ join "," .Values.autoDiscovery.tags }}"',
  'serviceAccount: "{{ .Release.Namespace }}/{{ .Values.rbac.serviceAccount.name }}"',
  'image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"',
);

describeLong("the autoscaler of an EKS cluster, with the real helm and Pulumi's mocks", () => {
  const { all, has, manifest } = mockedClouds();
  let folder: string;
  useHelm();

  before(() => {
    folder = mkdtempSync(join(tmpdir(), "keelson-charts-"));
  });

  after(() => {
    rmSync(folder, { recursive: true });
  });

  it("finds and may resize only the autoscaled groups, and starts after it has its role", async () => {
    const source = { chart: writeChart(folder, { "templates/values.yaml": template }) };

    new EksCluster("cloud", {
      kubernetes: "1.35",
      zones: ["eu-central-1a", "eu-central-1b"],
      pools: { general: { size: "s", count: { min: 1, max: 3 } }, idle: { size: "s", count: 0 } },
      autoscaler: { source, values: { image: { repository: "mirror/autoscaler" } } },
    });
    await pulumi.runtime.disconnect();

    const [key, value] = ["keelson.dev/autoscaled", "cloud-1"];
    assert.deepEqual(
      all("Tag").map(({ name }) => name),
      ["cloud-general"],
    );
    has("Tag", { autoscalingGroupName: "asg", tag: { key, value } });
    has("PodIdentityAssociation", { namespace: "kube-system", serviceAccount: "cluster-autoscaler" });
    const data = {
      selector: `${key}=${value}`,
      serviceAccount: "kube-system/cluster-autoscaler",
      image: "mirror/autoscaler:v1.35.2",
    };
    assert.partialDeepStrictEqual(manifest("ConfigMap"), { data });
    const { Statement } = JSON.parse(String(all("RolePolicy")[0]?.inputs["policy"])) as {
      Statement: { Action: string[]; Condition?: object }[];
    };
    const writes = Statement.filter(({ Action }) => Action.some((action) => !/:(Describe|Get)/.test(action)));
    assert.deepEqual(
      writes.map(({ Condition }) => Condition),
      [{ StringEquals: { [`aws:ResourceTag/${key}`]: value } }],
    );
    assert.ok(all("AppliedSet")[0]?.dependsOn.includes("cloud-autoscaler"));
  });
});

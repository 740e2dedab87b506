import * as pulumi from "@pulumi/pulumi";
import { RawObject } from "../../../../constructs/index.ts";
import { EksCluster } from "../../../../stacks/clouds/eks/index.ts";
import { Workload } from "../../../../stacks/index.ts";

const config = new pulumi.Config();

const cloud = new EksCluster("cloud", {
  kubernetes: "1.35",
  zones: ["eu-central-1a", "eu-central-1b"],
  apiFrom: [config.require("apiFrom")],
  pools: { general: { size: "m7i.large" } },
});

for (const engine of ["set", "objects"] as const) {
  new Workload(engine, {
    clusters: [cloud],
    engine,
    app: (chart) => {
      const data = { version: config.require("version") };
      new RawObject(chart, "app", { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "app" }, data });
    },
  });
}

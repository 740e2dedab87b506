import * as pulumi from "@pulumi/pulumi";
import { EksCluster } from "keelson/clouds/eks";
import { WebService } from "keelson/constructs";
import { Workload } from "keelson/stacks";

const config = new pulumi.Config();

const cloud = new EksCluster("cloud", {
  kubernetes: "1.35",
  zones: ["eu-central-1a", "eu-central-1b"],
  pools: { general: { size: config.get("size") ?? "m7i.large" } },
});

new Workload("shop", {
  clusters: [cloud],
  app: (chart) => {
    new WebService(chart, "web", { image: config.require<`${string}:${string}`>("image"), port: 8080 });
  },
});
export const kubeconfig = cloud.kubeconfig;

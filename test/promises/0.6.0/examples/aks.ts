import * as pulumi from "@pulumi/pulumi";
import { AksCluster } from "keelson/clouds/aks";
import { WebService } from "keelson/constructs";
import { Workload } from "keelson/stacks";

const config = new pulumi.Config();

const cloud = new AksCluster("cloud", {
  kubernetes: "1.35",
  location: "swedencentral",
  pools: { general: { size: config.get("size") ?? "Standard_D2s_v5" } },
});

new Workload("shop", {
  clusters: [cloud],
  app: (chart) => {
    new WebService(chart, "web", { image: config.require<`${string}:${string}`>("image"), port: 8080 });
  },
});
export const kubeconfig = cloud.kubeconfig;

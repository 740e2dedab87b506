import * as pulumi from "@pulumi/pulumi";
import { GkeCluster } from "keelson/clouds/gke";
import { WebService } from "keelson/constructs";
import { Workload } from "keelson/stacks";

const config = new pulumi.Config();

const cloud = new GkeCluster("cloud", {
  kubernetes: "1.35",
  zones: ["europe-west3-a"],
  pools: { general: { size: config.get("size") ?? "e2-standard-2" } },
});

new Workload("shop", {
  clusters: [cloud],
  app: (chart) => {
    new WebService(chart, "web", { image: config.require<`${string}:${string}`>("image"), port: 8080 });
  },
});
export const kubeconfig = cloud.kubeconfig;

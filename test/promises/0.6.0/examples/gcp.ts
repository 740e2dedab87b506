import * as pulumi from "@pulumi/pulumi";
import { gcp } from "keelson/clouds/gcp";
import { Route, WebService } from "keelson/constructs";
import { CloudCluster, Workload } from "keelson/stacks";

const config = new pulumi.Config();
const sshFrom = config.require("sshFrom").split(",");
const servers = { size: "e2-standard-2", zones: ["europe-west3-a"], sshFrom };
const count = config.getNumber("workers") ?? 2;

const edge = new CloudCluster("edge", {
  controlPlane: { hosts: gcp(servers) },
  pools: { general: { hosts: gcp({ ...servers, count, maxSurge: 1, loadBalancer: true }) } },
  platform: { gateway: true, certificates: true },
});

new Workload("shop", {
  clusters: [edge],
  app: (chart) => {
    const web = new WebService(chart, "web", { image: "nginxinc/nginx-unprivileged:1.29", port: 8080 });
    new Route(chart, "front", { host: "shop.example.com", tls: true, to: web });
  },
});
export const { gatewayAddress } = edge;

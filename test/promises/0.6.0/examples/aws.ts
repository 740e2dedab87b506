import * as pulumi from "@pulumi/pulumi";
import { aws } from "keelson/clouds/aws";
import { Route, WebService } from "keelson/constructs";
import { CloudCluster, Workload } from "keelson/stacks";

const config = new pulumi.Config();
const sshFrom = config.require("sshFrom").split(",");
const servers = { size: "t3.medium", zones: ["eu-central-1a"], sshFrom };
const count = config.getNumber("workers") ?? 2;

const edge = new CloudCluster("edge", {
  controlPlane: { hosts: aws(servers) },
  pools: { general: { hosts: aws({ ...servers, count, maxSurge: 1, loadBalancer: true }) } },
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

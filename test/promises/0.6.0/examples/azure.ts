import * as pulumi from "@pulumi/pulumi";
import { azure } from "keelson/clouds/azure";
import { Route, WebService } from "keelson/constructs";
import { CloudCluster, Workload } from "keelson/stacks";

const config = new pulumi.Config();
const sshFrom = config.require("sshFrom").split(",");
const servers = { size: "Standard_D2s_v5", location: "swedencentral", sshFrom };
const count = config.getNumber("workers") ?? 2;

const edge = new CloudCluster("edge", {
  controlPlane: { hosts: azure(servers) },
  pools: { general: { hosts: azure({ ...servers, count, maxSurge: 1, loadBalancer: true }) } },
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

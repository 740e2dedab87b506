import * as pulumi from "@pulumi/pulumi";
import { openstack } from "keelson/clouds/openstack";
import { WebService } from "keelson/constructs";
import { BareMetalCluster, Workload } from "keelson/stacks";

const config = new pulumi.Config();
const sshFrom = [config.require("sshFrom")];
const servers = { size: "m1.medium", image: "debian-12", sshFrom, openPorts: [30080] };
const workers = { size: config.get("size") ?? servers.size, count: config.getNumber("workers") ?? 1 };

const edge = new BareMetalCluster("edge", {
  controlPlane: { hosts: openstack({ ...servers, count: 3, apiFrom: sshFrom }) },
  pools: { general: { hosts: openstack({ ...servers, ...workers }) } },
  extraImages: ["demo"],
});

const shop = new Workload("shop", {
  clusters: [edge],
  engine: "set",
  app: (chart) => {
    new WebService(chart, "web", { image: "keelson.dev/demo:1", port: 8080, expose: { nodePort: 30080 } });
  },
});
export const addresses = shop.addresses;
export const kubeconfig = edge.kubeconfig;

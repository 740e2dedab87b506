import * as pulumi from "@pulumi/pulumi";
import { openstack } from "../../../../stacks/clouds/openstack/index.ts";
import { WebService } from "../../../../constructs/index.ts";
import { BareMetalCluster, Workload } from "../../../../stacks/index.ts";

const config = new pulumi.Config();
const sshFrom = config.require("sshFrom").split(",");
const servers = { size: "m1.medium", image: "debian-12", sshFrom };
const workers = { size: config.get("size") ?? servers.size, count: config.getNumber("workers") ?? 1 };
const loadBalancer = { ports: { 80: 30080 } };

const edge = new BareMetalCluster("edge", {
  controlPlane: { hosts: openstack({ ...servers, count: 3, apiFrom: sshFrom, loadBalancer: true }) },
  extraImages: ["demo"],
  pools: { general: { hosts: openstack({ ...servers, ...workers, loadBalancer }) } },
});

new Workload("shop", {
  clusters: [edge],
  engine: "set",
  app: (chart) => {
    const image = "keelson.dev/demo:1";
    new WebService(chart, "web", { image, port: 8080, expose: { nodePort: 30080 } });
  },
});
export const { loadBalancers, kubeconfig } = edge;

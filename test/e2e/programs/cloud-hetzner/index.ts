import * as pulumi from "@pulumi/pulumi";
import { hetzner } from "../../../../stacks/clouds/hetzner/index.ts";
import { WebService } from "../../../../constructs/index.ts";
import { BareMetalCluster, Workload } from "../../../../stacks/index.ts";

const config = new pulumi.Config();
const servers = { size: "cx23", sshFrom: config.require("sshFrom").split(",") };
const workers = { size: config.get("size") ?? servers.size, count: config.getNumber("workers") ?? 1 };
const tier = config.get("tier");
const labels = tier === undefined ? {} : { tier };
const loadBalancer = { ports: { 80: 30080 } };

const edge = new BareMetalCluster("edge", {
  controlPlane: { hosts: hetzner(servers) },
  extraImages: ["demo"],
  pools: { general: { labels, hosts: hetzner({ ...servers, ...workers, loadBalancer, surge: true }) } },
});

new Workload("shop", {
  clusters: [edge],
  app: (chart) => {
    const image = "keelson.dev/demo:1";
    new WebService(chart, "web", { image, port: 8080, expose: { nodePort: 30080 } });
  },
});
export const { loadBalancers } = edge;

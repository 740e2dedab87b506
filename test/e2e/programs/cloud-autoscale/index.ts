import * as pulumi from "@pulumi/pulumi";
import { hetzner } from "../../../../stacks/clouds/hetzner/index.ts";
import { openstack } from "../../../../stacks/clouds/openstack/index.ts";
import { BareMetalCluster } from "../../../../stacks/index.ts";

const config = new pulumi.Config();
// The range of this computer's addresses on the machines' networks.
const args = { size: config.require("size"), sshFrom: ["10.128.0.0/10"] };
const servers = (count: number | { min: number; max: number }) =>
  config.require("cloud") === "openstack"
    ? openstack({ ...args, count, image: "debian-12" })
    : hetzner({ ...args, count });

new BareMetalCluster("edge", {
  extraImages: ["demo"],
  controlPlane: { hosts: servers(1) },
  pools: {
    batch: { hosts: servers({ min: 0, max: 2 }), taints: [{ key: "batch", effect: "NoSchedule" }] },
  },
});

import * as pulumi from "@pulumi/pulumi";
import { hetzner } from "../../../../stacks/clouds/hetzner/index.ts";
import { CloudCluster } from "../../../../stacks/index.ts";

const network = { cidr: new pulumi.Config().require("cidr") };

export const { clusterId } = new CloudCluster("edge", {
  controlPlane: { hosts: hetzner({ size: "cx23", network, bastion: true, sshFrom: ["127.0.0.0/8"] }) },
  pools: { general: { hosts: hetzner({ size: "cx23" }) } },
});

import { Config } from "@pulumi/pulumi";
import { hetzner } from "../../../../stacks/clouds/hetzner/index.ts";
import { CloudCluster } from "../../../../stacks/index.ts";

const secretGeneration = new Config().getNumber("secretGeneration");
// The range of the test computer's addresses on the machines' networks.
const access = { bastion: true, sshFrom: ["10.128.0.0/10"], network: { cidr: "172.20.0.0/16" } } as const;

export const { clusterId } = new CloudCluster("edge", {
  controlPlane: { hosts: hetzner({ size: "cx23", ...access }) },
  pools: { general: { hosts: hetzner({ size: "cx23" }) } },
  ...(secretGeneration !== undefined && { secretGeneration }),
});

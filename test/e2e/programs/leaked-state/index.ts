import { Config } from "@pulumi/pulumi";
import { LocalCluster } from "../../../../stacks/index.ts";

const secretGeneration = new Config().getNumber("secretGeneration");

export const { kubeconfig, digestKey } = new LocalCluster("lab", {
  fleet: "leaked",
  workers: 0,
  controlPlane: { schedulable: true, backup: {} },
  network: { check: false },
  // Its provisioner is ready only while it can call the API.
  platform: { storage: true },
  ...(secretGeneration !== undefined && { secretGeneration }),
});

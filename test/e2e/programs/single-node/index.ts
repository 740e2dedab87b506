import { LocalCluster } from "../../../../stacks/index.ts";

const lab = new LocalCluster("lab", {
  workers: 0,
  controlPlane: { schedulable: true },
  extraImages: ["podinfo", "metallb-controller", "metallb-speaker"],
});

export const kubeconfig = lab.kubeconfig;

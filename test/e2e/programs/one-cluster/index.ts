import { LocalCluster } from "../../../../stacks/index.ts";

const cluster = new LocalCluster("solo", {
  workers: Number(process.env["TEST_WORKERS"] ?? "1"),
  ...(process.env["TEST_STORAGE"] === "true" && {
    controlPlane: { schedulable: true },
    platform: { storage: true },
  }),
});

export const kubeconfig = cluster.kubeconfig;

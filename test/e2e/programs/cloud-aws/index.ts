import { aws } from "../../../../stacks/clouds/aws/index.ts";
import { BareMetalCluster } from "../../../../stacks/index.ts";

// The range of this computer's addresses on the machines' networks.
const from = ["10.128.0.0/10"];
const instances = { size: "m5.large", price: 0.1, sshFrom: from };
// No node has this label, so no kubelet tries to pull the controller's image, and its pods never become ready.
const values = { nodeSelector: { "keelson.dev/nowhere": "true" } };
const loadBalancer = { chart: process.env["TEST_CONTROLLER_CHART"] ?? "", values };
const storage = { chart: process.env["TEST_DRIVER_CHART"] ?? "" };

const edge = new BareMetalCluster("edge", {
  controlPlane: { hosts: aws({ ...instances, zones: ["eu-central-1a"], apiFrom: from }) },
  pools: { general: { hosts: aws({ ...instances, zones: ["eu-central-1b"] }) } },
  platform: { loadBalancer: "cloud", storage: "cloud", cloud: { loadBalancer, storage }, wait: false },
});

export const { kubeconfig } = edge;

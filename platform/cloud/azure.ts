import { JsonPatch } from "cdk8s";
import {
  onControlPlane,
  onlyObject,
  releaseFor,
  replaceVolume,
  settingsSecret,
  type Vendor,
} from "./vendor.ts";

/**
 * Azure's cloud controller and disk driver. Both use the managed identity of the control plane's machines. Their Secret
 * has the key `cloud.conf`.
 */
export const azure: Vendor = {
  loadBalancer: {
    repo: "https://raw.githubusercontent.com/kubernetes-sigs/cloud-provider-azure/master/helm/repo",
    chart: "cloud-provider-azure",
    version: "1.36.0",
    namespace: "kube-system",
    hasNodeWriters: true,
    values: ({ clusterName, kubernetes }) => {
      const imageTag = releaseFor(kubernetes, ["v1.34.9", "v1.35.4", "v1.36.0"]);
      return {
        infra: { clusterName },
        cloudControllerManager: {
          imageTag,
          allocateNodeCidrs: "false",
          configureCloudRoutes: "false",
          // The chart has no annotations with which to restart the pod, so it watches its configuration.
          enableDynamicReloading: "true",
          // A second pod could not start on a single control plane host, because its port is taken.
          updateStrategy: { type: "Recreate" },
        },
        cloudNodeManager: { imageTag },
      };
    },
    patch: (objects) => {
      replaceVolume(onlyObject(objects, "Deployment"), "etc-kubernetes", settingsVolume);
    },
  },
  storage: {
    repo: "https://raw.githubusercontent.com/kubernetes-sigs/azuredisk-csi-driver/master/charts",
    chart: "azuredisk-csi-driver",
    version: "1.34.5",
    hasNodeWriters: true,
    driver: "disk.csi.azure.com",
    parameters: { skuName: "StandardSSD_LRS" },
    values: ({ podAnnotations }) => ({
      controller: { ...onControlPlane, podAnnotations, replicas: 1 },
      linux: {
        // The workers have no identity with which to ask Azure.
        getNodeInfoFromLabels: true,
        nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [withLabels] } },
      },
      windows: { enabled: false },
    }),
    patch: (objects) => {
      const controller = onlyObject(objects, "Deployment");
      replaceVolume(controller, "azure-cred", settingsVolume);
      controller.addJsonPatch(JsonPatch.add("/spec/strategy", { type: "Recreate" }));
    },
  },
};

/**
 * The node plugin reads the zone once, and takes a Node without that label for one outside all zones. A new Node gets its
 * labels after it has registered. The region comes with the zone, and machines without a zone have it too.
 */
const withLabels = { matchExpressions: [{ key: "topology.kubernetes.io/region", operator: "Exists" }] };

/** Both charts expect azure.json in the host's /etc/kubernetes, which also holds the control plane's private keys. */
const settingsVolume = {
  secret: { secretName: settingsSecret, items: [{ key: "cloud.conf", path: "azure.json" }] },
};

import { onControlPlane, settingsSecret, type Vendor } from "./vendor.ts";

const repo = "https://charts.hetzner.cloud";

/** Hetzner's cloud controller and CSI driver. Their Secret has the keys `token` and `network`. */
export const hetzner: Vendor = {
  loadBalancer: {
    repo,
    chart: "hcloud-cloud-controller-manager",
    version: "1.35.0",
    values: ({ region, podAnnotations }) => ({
      nodeSelector: onControlPlane.nodeSelector,
      podAnnotations,
      // A single replica runs without leader election.
      strategy: { type: "Recreate" },
      env: {
        HCLOUD_TOKEN: fromSecret("token"),
        ROBOT_USER: null,
        ROBOT_PASSWORD: null,
        // The chart's `networking` would also make the controller assign pod ranges and write routes, which Canal
        // does not need.
        HCLOUD_NETWORK: fromSecret("network"),
        HCLOUD_NETWORK_ROUTES_ENABLED: { value: "false" },
        // The check reads the metadata service, which pods cannot reach.
        HCLOUD_NETWORK_DISABLE_ATTACHED_CHECK: { value: "true" },
        HCLOUD_INSTANCES_ZONE_LABEL_ENABLED: { value: "false" },
        HCLOUD_LOAD_BALANCERS_LOCATION: { value: region },
        // The firewalls block node ports, except on the private network.
        HCLOUD_LOAD_BALANCERS_USE_PRIVATE_IP: { value: "true" },
        HCLOUD_LOAD_BALANCERS_DISABLE_PRIVATE_INGRESS: { value: "true" },
      },
    }),
  },
  storage: {
    repo,
    chart: "hcloud-csi",
    version: "2.22.1",
    driver: "csi.hetzner.cloud",
    parameters: {},
    values: ({ clusterName, region, podAnnotations }) => ({
      controller: {
        ...onControlPlane,
        podAnnotations,
        priorityClassName: "system-cluster-critical",
        hcloudToken: { existingSecret: { name: settingsSecret, key: "token" } },
        hcloudVolumeDefaultLocation: region,
        volumeExtraLabels: { "keelson.dev/volumes-of": clusterName },
      },
      // The node plugin learns its server's ID from the metadata service.
      node: { hostNetwork: true, priorityClassName: "system-node-critical" },
      storageClasses: [],
    }),
  },
};

function fromSecret(key: string): object {
  return { valueFrom: { secretKeyRef: { name: settingsSecret, key } } };
}

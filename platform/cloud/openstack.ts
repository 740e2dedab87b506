import {
  onControlPlane,
  onlyObject,
  releaseFor,
  replaceVolume,
  settingsSecret,
  type Vendor,
} from "./vendor.ts";

const source = { repo: "https://kubernetes.github.io/cloud-provider-openstack", version: "2.36.0" };

/** OpenStack's cloud controller and Cinder driver. Their Secret has the key `cloud.conf`, and `ca.crt` if there is a CA. */
export const openstack: Vendor = {
  loadBalancer: {
    ...source,
    chart: "openstack-cloud-controller-manager",
    values: ({ clusterName, kubernetes, podAnnotations }) => ({
      podAnnotations,
      image: { tag: releaseFor(kubernetes, ["v1.34.1", "v1.35.0", "v1.36.0"]) },
      cluster: { name: clusterName },
      secret: { create: false, name: settingsSecret },
      enabledControllers: ["cloud-node", "cloud-node-lifecycle", "service"],
      dnsPolicy: "Default",
      priorityClassName: "system-node-critical",
      // By default, the chart mounts the control plane's private keys.
      extraVolumes: [],
      extraVolumeMounts: [],
    }),
  },
  storage: {
    ...source,
    chart: "openstack-cinder-csi",
    driver: "cinder.csi.openstack.org",
    parameters: {},
    values: ({ clusterName, podAnnotations }) => ({
      clusterID: clusterName,
      priorityClassName: "system-node-critical",
      secret: { enabled: true, hostMount: false, name: settingsSecret },
      storageClass: { enabled: false },
      csi: {
        plugin: {
          volumes: [],
          volumeMounts: [{ name: "cloud-config", mountPath: "/etc/config", readOnly: true }],
          controllerPlugin: { ...onControlPlane, podAnnotations },
        },
      },
    }),
    // The node plugin needs no credentials, but the chart would mount them on every node.
    patch: (objects) => {
      replaceVolume(onlyObject(objects, "DaemonSet"), "cloud-config", { emptyDir: {} });
    },
  },
};

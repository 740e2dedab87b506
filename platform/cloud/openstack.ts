import { JsonPatch } from "cdk8s";
import { at, listAt } from "../../constructs/values/manifest-fields.ts";
import { onControlPlane, onlyObject, releaseFor, settingsSecret, type Vendor } from "./vendor.ts";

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
      const plugin = onlyObject(objects, "DaemonSet");
      const volumes = listAt(plugin.toJson(), "spec", "template", "spec", "volumes");
      const index = volumes.findIndex((volume) => at(volume, "name") === "cloud-config");
      if (index === -1) return;
      const empty = { name: "cloud-config", emptyDir: {} };
      plugin.addJsonPatch(JsonPatch.replace(`/spec/template/spec/volumes/${index}`, empty));
    },
  },
};

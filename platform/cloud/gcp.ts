import { addDiskDriver, diskDriver } from "./gcp-disks.ts";
import { addPods, grant } from "./pods.ts";
import { onControlPlane, settingsSecret, type Vendor } from "./vendor.ts";

const project = "registry.k8s.io/cloud-provider-gcp";
const sidecars = "registry.k8s.io/sig-storage";

/**
 * Google's cloud controller and disk driver. Google publishes images and example manifests, but no charts, so keelson
 * has its own objects. Both use the service account of the control plane's machines.
 */
export const gcp: Vendor = {
  loadBalancer: {
    images: { controller: `${project}/cloud-controller-manager:v35.0.0` },
    render: (chart, image, { clusterName, podAnnotations }) => {
      const name = "cloud-controller";
      grant(chart, name, [
        ["", "nodes", "get list watch update patch delete"],
        ["", "services", "get list watch update patch"],
        ["", "nodes/status services/status", "update patch"],
        ["", "events", "create update patch"],
        ["coordination.k8s.io", "leases", "get create update"],
      ]);
      // The controller keeps the cluster's ID for the names of health checks in a ConfigMap of kube-system.
      grant(chart, name, [["", "configmaps", "get list watch create"]], "kube-system");
      const uninitialized = {
        key: "node.cloudprovider.kubernetes.io/uninitialized",
        operator: "Exists",
      } as const;
      addPods(chart, "DaemonSet", name, podAnnotations, {
        nodeSelector: onControlPlane.nodeSelector,
        tolerations: [...onControlPlane.tolerations, uninitialized],
        containers: [
          {
            name: "controller",
            image: image("controller"),
            command: ["/cloud-controller-manager"],
            args: [
              "--cloud-provider=gce",
              "--cloud-config=/etc/cloud/cloud.conf",
              `--cluster-name=${clusterName}`,
              "--controllers=cloud-node-controller,cloud-node-lifecycle-controller,service-lb-controller",
              "--configure-cloud-routes=false",
              "--secure-port=0",
            ],
            volumeMounts: [{ name: "settings", mountPath: "/etc/cloud", readOnly: true }],
          },
        ],
        volumes: [{ name: "settings", secret: { secretName: settingsSecret } }],
      });
    },
  },
  storage: {
    // The versions of the driver's stable overlay.
    images: {
      driver: `${project}/gcp-compute-persistent-disk-csi-driver:v1.17.4`,
      provisioner: `${sidecars}/csi-provisioner:v6.0.0`,
      attacher: `${sidecars}/csi-attacher:v4.8.1`,
      resizer: `${sidecars}/csi-resizer:v2.0.0`,
      registrar: `${sidecars}/csi-node-driver-registrar:v2.13.0`,
    },
    driver: diskDriver,
    parameters: { type: "pd-balanced" },
    render: addDiskDriver,
  },
};

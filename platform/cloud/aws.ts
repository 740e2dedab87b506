import { JsonPatch } from "cdk8s";
import { onControlPlane, onlyObject, releaseFor, settingsSecret, type Vendor } from "./vendor.ts";

/**
 * AWS's cloud controller and EBS driver. Both use the role of the control plane's instances, which only pods in the
 * host's network can assume. The controller's Secret has the key `cloud.conf`.
 */
export const aws: Vendor = {
  loadBalancer: {
    repo: "https://kubernetes.github.io/cloud-provider-aws",
    chart: "aws-cloud-controller-manager",
    version: "0.0.11",
    allow: [{ code: "target-missing", reason: "only the secure port needs that role, and it is turned off" }],
    values: ({ namespace, clusterName, kubernetes, podAnnotations }) => ({
      namespace,
      podAnnotations,
      hostNetworking: true,
      // Not every release has an image: v1.36.0 has none.
      image: { tag: releaseFor(kubernetes, ["v1.34.0", "v1.35.0", "v1.36.1"]) },
      args: [
        "--v=2",
        "--cloud-provider=aws",
        "--cloud-config=/etc/cloud/cloud.conf",
        `--cluster-name=${clusterName}`,
        "--configure-cloud-routes=false",
        // Serving metrics would need a role in kube-system, and the chart binds it only in its own namespace.
        "--secure-port=0",
      ],
      extraVolumes: [{ name: "settings", secret: { secretName: settingsSecret } }],
      extraVolumeMounts: [{ name: "settings", mountPath: "/etc/cloud", readOnly: true }],
    }),
  },
  storage: {
    repo: "https://kubernetes-sigs.github.io/aws-ebs-csi-driver",
    chart: "aws-ebs-csi-driver",
    version: "2.64.0",
    hasNodeWriters: true,
    driver: "ebs.csi.aws.com",
    parameters: { type: "gp3", encrypted: "true" },
    values: ({ clusterName, region }) => ({
      // A second replica could not start on a single control plane host, because its health port is taken.
      controller: { ...onControlPlane, region, k8sTagClusterId: clusterName, replicaCount: 1 },
      node: {
        enableWindows: false,
        // In the host's network, the node plugin's health port would collide with the controller's.
        metadataSources: "kubernetes",
        affinity: {
          nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [withZone] } },
        },
      },
      helmTester: { enabled: false },
    }),
    patch: (objects) => {
      onlyObject(objects, "Deployment").addJsonPatch(JsonPatch.add("/spec/template/spec/hostNetwork", true));
    },
  },
};

/** The node plugin fails without a zone label, which a control plane in several zones gets only from the cloud controller. */
const withZone = { matchExpressions: [{ key: "topology.kubernetes.io/zone", operator: "Exists" }] };

/** Where a component's releases are listed, or why they cannot be compared with keelson's version. */
export type UpstreamModule = string | { readonly unchecked: string };

const kubernetes = "k8s.io/kubernetes";
const pulumi = "github.com/pulumi/pulumi/pkg/v3";
const inAppPods = { unchecked: "It runs in apps' pods, so a new patch would restart them" };
const notInGo = { unchecked: "It is not written in Go" };
const otherNumbers = { unchecked: "Its Go module's versions are not those of its releases" };
const ownChartVersion = { unchecked: "Its chart has version numbers of its own" };
const notServed = { unchecked: "Its Go module cannot be downloaded" };

/** The Go module of each component in `shipped()` and `shippedCharts()`. A test fails for one that is missing. */
export const upstreamModules: Readonly<Record<string, UpstreamModule>> = {
  "kubernetes-node": kubernetes,
  "kubernetes-servers": kubernetes,
  kubectl: kubernetes,
  pause: notInGo,
  etcd: "go.etcd.io/etcd/server/v3",
  coredns: "github.com/coredns/coredns",
  konnectivity: "sigs.k8s.io/apiserver-network-proxy",
  containerd: "github.com/containerd/containerd/v2",
  runc: "github.com/opencontainers/runc",
  "cni-plugins": "github.com/containernetworking/plugins",
  flannel: "github.com/flannel-io/flannel",
  "calico-cni": otherNumbers,
  "calico-node": otherNumbers,

  pulumi,
  "pulumi-language-nodejs": pulumi,
  "pulumi-resource-kubernetes": "github.com/pulumi/pulumi-kubernetes/sdk/v4",
  helm: "helm.sh/helm/v4",
  sops: "github.com/getsops/sops/v3",

  "cert-manager": "github.com/cert-manager/cert-manager",
  traefik: "github.com/traefik/traefik/v3",
  contour: "github.com/projectcontour/contour",
  envoy: notInGo,
  metallb: "go.universe.tf/metallb",
  "metrics-server": "sigs.k8s.io/metrics-server",
  "victoria-logs": "github.com/VictoriaMetrics/VictoriaLogs",
  "victoria-metrics": "github.com/VictoriaMetrics/VictoriaMetrics",
  alertmanager: "github.com/prometheus/alertmanager",
  "node-exporter": "github.com/prometheus/node_exporter",
  "kube-state-metrics": "k8s.io/kube-state-metrics/v2",
  flagger: "github.com/fluxcd/flagger",
  "spark-operator": "github.com/kubeflow/spark-operator/v2",
  "local-path-provisioner": "github.com/rancher/local-path-provisioner",
  busybox: notInGo,
  jaeger: otherNumbers,

  "aws-cloud-controller-manager": ownChartVersion,
  "aws-ebs-csi-driver": ownChartVersion,
  "cloud-provider-azure": "sigs.k8s.io/cloud-provider-azure",
  "azuredisk-csi-driver": "sigs.k8s.io/azuredisk-csi-driver",
  "hcloud-cloud-controller-manager": notServed,
  "hcloud-csi": notServed,
  "openstack-cloud-controller-manager": ownChartVersion,
  "openstack-cinder-csi": ownChartVersion,
  "cloud-controller-manager": otherNumbers,
  "gcp-compute-persistent-disk-csi-driver": "sigs.k8s.io/gcp-compute-persistent-disk-csi-driver",
  "csi-provisioner": "github.com/kubernetes-csi/external-provisioner/v6",
  "csi-attacher": "github.com/kubernetes-csi/external-attacher/v4",
  "csi-resizer": "github.com/kubernetes-csi/external-resizer/v2",
  "csi-node-driver-registrar": otherNumbers,

  podinfo: inAppPods,
  "gateway-conformance": inAppPods,
  restic: inAppPods,
  postgresql: inAppPods,
};

/**
 * The newest patches that keelson does not ship, by "NAME VERSION", each with the reason. A reason covers only that
 * patch, so that someone reads the next one's release notes.
 */
export const heldPatches: Readonly<Record<string, string>> = {
  "etcd 3.6.18":
    "registry.k8s.io gets etcd's images by hand, and 3.6.14 is the last that is known to be there. The later patches' sources name no vulnerability",
  "metrics-server 0.9.2":
    "registry.k8s.io gets its images by hand, and this one is not known to be there. It only updates dependencies",
  "local-path-provisioner 0.0.39":
    "It needs Go 1.27.5, so the tests cannot build it, and its image is not known to be published. Its sources name no vulnerability",
  "victoria-logs 1.52.5": "The changelog in this tag lists no release after 1.52.0",
  "azuredisk-csi-driver 1.34.11":
    "Only the release branch's index is known to list this chart, and keelson reads the index of the default branch",
};

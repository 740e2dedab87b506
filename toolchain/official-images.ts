import type { ImageConfig } from "./oci.ts";

/** What keelson's pods rely on in an official image, as read from its Dockerfile. Built images are composed to match. */
export interface OfficialImage {
  /** The releases that this was read for. `1.35` covers its patches. A test fails for a pin that is not among them. */
  readonly releases: readonly string[];
  /** The repository and the path of the Dockerfile. */
  readonly source: string;
  /** The path of each binary, by the name that its build gives it. */
  readonly binaries: Readonly<Record<string, string>>;
  /** @default - none */
  readonly entrypoint?: readonly string[];
  /** @default - none, or one that no pod of keelson's uses */
  readonly cmd?: readonly string[];
  /** Whether the image starts through a launcher. A built image lacks it, and starts its first binary. @default false */
  readonly hasLauncher?: boolean;
  /** As the image has it: the kubelet refuses a name in a pod with `runAsNonRoot` and no `runAsUser`. @default - root */
  readonly user?: keyof typeof userIds | `${number}` | `${number}:${number}`;
  /** @default "/" */
  readonly workingDir?: string;
  /** The other commands of the image that keelson's pods or the binary run. @default - none */
  readonly tools?: readonly string[];
}

/** A built image has no /etc/passwd, so it names its user by ID. */
const userIds = { "nonroot:nonroot": "65532:65532", nobody: "65534", app: "100" } as const;

const kubernetes = ["1.34", "1.35", "1.36", "1.37"];
const victoriaMetrics = ["1.153.0"];
const victoriaLogs = ["1.52.0"];
const certManager = ["1.21.3"];
const metallb = ["0.16.2"];

/** The official images by repository. */
export const officialImages = {
  "registry.k8s.io/pause": {
    releases: ["3.10.1", "3.10.2"],
    source: "kubernetes/kubernetes build/pause/Dockerfile",
    ...startsAt("pause"),
    user: "65535:65535",
  },
  "registry.k8s.io/kube-apiserver": kubernetesServer("kube-apiserver"),
  "registry.k8s.io/kube-controller-manager": kubernetesServer("kube-controller-manager"),
  "registry.k8s.io/kube-scheduler": kubernetesServer("kube-scheduler"),
  // Its base is images/build/distroless-iptables of kubernetes/release.
  "registry.k8s.io/kube-proxy": { ...kubernetesServer("kube-proxy"), tools: ["nft"] },
  "registry.k8s.io/etcd": {
    releases: ["3.6"],
    source: "etcd-io/etcd Dockerfile; kubernetes/kubernetes cluster/images/etcd",
    binaries: {
      etcd: "usr/local/bin/etcd",
      etcdctl: "usr/local/bin/etcdctl",
      etcdutl: "usr/local/bin/etcdutl",
    },
  },
  // Its binary has the file capability for port 53. A built one lacks it, and relies on containerd's unprivileged ports.
  "registry.k8s.io/coredns/coredns": {
    releases: ["1.13.1", "1.14.2"],
    source: "coredns/coredns Dockerfile",
    ...startsAt("coredns"),
    user: "nonroot:nonroot",
  },
  "ghcr.io/flannel-io/flannel": {
    releases: ["0.28.4"],
    source: "flannel-io/flannel images/Dockerfile",
    ...startsAt("opt/bin/flanneld"),
    tools: ["sh", "base64", "cat", "cp", "mv", "sleep", "tr", "iptables", "nft"],
  },
  "quay.io/calico/node": {
    releases: ["3.32.1"],
    source: "projectcalico/calico node/Dockerfile",
    binaries: { "calico-node": "usr/bin/calico-node" },
    cmd: ["start_runit"],
    hasLauncher: true,
    tools: ["iptables", "ipset", "conntrack"],
  },
  "docker.io/library/traefik": {
    releases: ["3.7"],
    source: "traefik/traefik-library-image v3.7/alpine/Dockerfile",
    binaries: { traefik: "usr/local/bin/traefik" },
    entrypoint: ["/entrypoint.sh"],
    hasLauncher: true,
  },
  "docker.io/envoyproxy/envoy": {
    releases: ["1.38.9"],
    source:
      "envoyproxy/envoy distribution/docker/Dockerfile-envoy (envoy-distroless, read on the main branch)",
    ...startsAt("usr/local/bin/envoy"),
    user: "65532",
  },
  "ghcr.io/projectcontour/contour": {
    releases: ["1.33.8"],
    source: "projectcontour/contour Dockerfile",
    binaries: { contour: "bin/contour" },
  },
  "quay.io/metallb/controller": {
    releases: metallb,
    source: "metallb/metallb controller/Dockerfile",
    ...startsAt("controller"),
  },
  "quay.io/metallb/speaker": {
    releases: metallb,
    source: "metallb/metallb speaker/Dockerfile",
    ...startsAt("speaker"),
  },
  "docker.io/rancher/local-path-provisioner": {
    releases: ["0.0.37"],
    source: "rancher/local-path-provisioner package/Dockerfile",
    binaries: { "local-path-provisioner": "usr/bin/local-path-provisioner" },
    cmd: ["/usr/bin/local-path-provisioner"],
  },
  "docker.io/library/busybox": {
    releases: ["1.37.0"],
    source: "docker-library/busybox latest/glibc/Dockerfile.builder (read at 1.38.0)",
    binaries: {},
    cmd: ["sh"],
    tools: ["sh", "busybox", "cat", "chmod", "mkdir", "mv", "rm", "sleep"],
  },
  "registry.k8s.io/metrics-server/metrics-server": {
    releases: ["0.9.1"],
    source: "kubernetes-sigs/metrics-server Dockerfile",
    ...startsAt("metrics-server"),
    user: "65534",
  },
  "quay.io/jetstack/cert-manager-controller": {
    releases: certManager,
    source: "cert-manager/cert-manager hack/containers/Containerfile.controller",
    ...startsAt("app/cmd/controller/controller", "cert-manager"),
    user: "65532",
  },
  "quay.io/jetstack/cert-manager-acmesolver": {
    releases: certManager,
    source: "cert-manager/cert-manager hack/containers/Containerfile.acmesolver",
    ...startsAt("app/cmd/acmesolver/acmesolver", "cert-manager"),
    user: "65532",
  },
  "docker.io/victoriametrics/victoria-metrics": victoria("Metrics", "victoria-metrics", victoriaMetrics),
  "docker.io/victoriametrics/vmalert": victoria("Metrics", "vmalert", victoriaMetrics),
  "docker.io/victoriametrics/victoria-logs": victoria("Logs", "victoria-logs", victoriaLogs),
  "docker.io/victoriametrics/vlagent": victoria("Logs", "vlagent", victoriaLogs),
  "quay.io/prometheus/alertmanager": {
    releases: ["0.35.1"],
    source: "prometheus/alertmanager Dockerfile",
    ...startsAt("bin/alertmanager"),
    user: "nobody",
  },
  "quay.io/prometheus/node-exporter": {
    releases: ["1.13.1"],
    source: "prometheus/node_exporter Dockerfile",
    ...startsAt("bin/node_exporter"),
    user: "nobody",
  },
  "registry.k8s.io/kube-state-metrics/kube-state-metrics": {
    releases: ["2.21.0"],
    source: "kubernetes/kube-state-metrics Dockerfile",
    binaries: { "kube-state-metrics": "kube-state-metrics" },
    entrypoint: ["/kube-state-metrics", "--port=8080", "--telemetry-port=8081"],
    user: "nobody",
  },
  "ghcr.io/fluxcd/flagger": {
    releases: ["1.44.0"],
    source: "fluxcd/flagger Dockerfile",
    binaries: { flagger: "flagger" },
    entrypoint: ["./flagger"],
    user: "nobody",
  },
  "ghcr.io/stefanprodan/podinfo": {
    releases: ["6.9.2"],
    source: "stefanprodan/podinfo Dockerfile",
    binaries: { podinfo: "home/app/podinfo" },
    cmd: ["./podinfo"],
    user: "app",
    workingDir: "/home/app",
    // The preStop hook of a service with a rollout.
    tools: ["sleep"],
  },
  "registry.k8s.io/gateway-api/echo-basic": {
    releases: ["1.5.1"],
    source: "kubernetes-sigs/gateway-api docker/Dockerfile.echo-basic (read at 1.6.1)",
    ...startsAt("echo-basic"),
    user: "nonroot:nonroot",
  },
} as const satisfies Readonly<Record<string, OfficialImage>>;

export type OfficialRepository = keyof typeof officialImages;

/** The record of an image, by its name with a tag; undefined for an image that keelson does not pin. */
export function officialImage(name: string): OfficialImage | undefined {
  const records: Readonly<Record<string, OfficialImage>> = officialImages;
  return records[name.slice(0, name.lastIndexOf(":"))];
}

/** The configuration with which a built image starts as the official one does. */
export function configOf(image: Omit<OfficialImage, "releases" | "source">): ImageConfig {
  const { binaries, entrypoint, cmd, hasLauncher = false, user, workingDir = "/" } = image;
  const ids: Readonly<Record<string, string>> = userIds;
  const start = hasLauncher
    ? { Entrypoint: Object.values(binaries).map((path) => `/${path}`) }
    : { ...(entrypoint && { Entrypoint: entrypoint }), ...(cmd && { Cmd: cmd }) };
  return {
    ...start,
    ...(user !== undefined && { User: ids[user] ?? user }),
    Env: ["PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"],
    WorkingDir: workingDir,
  };
}

function startsAt(
  path: string,
  binary = path.slice(path.lastIndexOf("/") + 1),
): Pick<OfficialImage, "binaries" | "entrypoint"> {
  return { binaries: { [binary]: path }, entrypoint: [`/${path}`] };
}

function kubernetesServer(binary: string): OfficialImage {
  return {
    releases: kubernetes,
    source: "kubernetes/kubernetes build/server-image",
    binaries: { [binary]: `usr/local/bin/${binary}` },
    hasLauncher: true,
  };
}

function victoria(project: "Metrics" | "Logs", app: string, releases: readonly string[]): OfficialImage {
  const source = `VictoriaMetrics/Victoria${project} app/${app}/multiarch/Dockerfile`;
  return { releases, source, ...startsAt(`${app}-prod`, app) };
}

import type { OfficialRepository } from "./official-images.ts";
import type { PlatformProgram } from "./platform-programs.ts";

/** The official image of an add-on, and what stands in for it where images are built. */
export interface PlatformImage {
  readonly repository: OfficialRepository;
  readonly tag: string;
  /** Where a built image gets its binaries. */
  readonly module: PlatformProgram | "envoy";
}

const metallb = { tag: "v0.16.2", module: "metallb" } as const;
const certManager = { tag: "v1.21.3", module: "cert-manager" } as const;
const metrics = { tag: "v1.153.0", module: "victoria-metrics" } as const;
/** The release that the module's own changelog ends with. */
const logs = { tag: "v1.52.0", module: "victoria-logs" } as const;

/** The images of a platform's add-ons, and two apps to try them with. */
export const platformImages = {
  traefik: { repository: "docker.io/library/traefik", tag: "v3.7.20", module: "traefik" },
  // The one that Contour's release names.
  envoy: { repository: "docker.io/envoyproxy/envoy", tag: "distroless-v1.38.9", module: "envoy" },
  "metallb-controller": { repository: "quay.io/metallb/controller", ...metallb },
  "metallb-speaker": { repository: "quay.io/metallb/speaker", ...metallb },
  "local-path-provisioner": {
    repository: "docker.io/rancher/local-path-provisioner",
    tag: "v0.0.37",
    module: "local-path-provisioner",
  },
  busybox: { repository: "docker.io/library/busybox", tag: "1.37.0", module: "local-path-provisioner" },
  "metrics-server": {
    repository: "registry.k8s.io/metrics-server/metrics-server",
    tag: "v0.9.1",
    module: "metrics-server",
  },
  "cert-manager": { repository: "quay.io/jetstack/cert-manager-controller", ...certManager },
  "acme-solver": { repository: "quay.io/jetstack/cert-manager-acmesolver", ...certManager },
  "victoria-metrics": { repository: "docker.io/victoriametrics/victoria-metrics", ...metrics },
  vmalert: { repository: "docker.io/victoriametrics/vmalert", ...metrics },
  alertmanager: { repository: "quay.io/prometheus/alertmanager", tag: "v0.35.1", module: "alertmanager" },
  "node-exporter": {
    repository: "quay.io/prometheus/node-exporter",
    tag: "v1.13.1",
    module: "node-exporter",
  },
  "kube-state-metrics": {
    repository: "registry.k8s.io/kube-state-metrics/kube-state-metrics",
    tag: "v2.21.0",
    module: "kube-state-metrics",
  },
  "victoria-logs": { repository: "docker.io/victoriametrics/victoria-logs", ...logs },
  vlagent: { repository: "docker.io/victoriametrics/vlagent", ...logs },
  flagger: { repository: "ghcr.io/fluxcd/flagger", tag: "1.44.0", module: "flagger" },
  contour: { repository: "ghcr.io/projectcontour/contour", tag: "v1.33.8", module: "contour" },
  podinfo: { repository: "ghcr.io/stefanprodan/podinfo", tag: "6.9.2", module: "podinfo" },
  "echo-basic": {
    repository: "registry.k8s.io/gateway-api/echo-basic",
    tag: "v1.5.1",
    module: "gateway-conformance",
  },
} as const satisfies Readonly<Record<string, PlatformImage>>;

/** The release that a tag stands for: `1.38.9` for `distroless-v1.38.9`. */
export function releaseOfTag(tag: string): string {
  return /\d+(\.\d+)+/.exec(tag)?.[0] ?? tag;
}

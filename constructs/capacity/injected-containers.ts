// The containers that meshes and operators add to pods. The constructs size them from here, and the checks count them.
import type { Size } from "../core/size.ts";
import { type Part, textAt } from "../values/manifest-fields.ts";

/** The labels and annotations of a pod or a namespace. */
export interface Metadata {
  readonly labels: Part;
  readonly annotations: Part;
}

/** The proxy that a service mesh injects as a native sidecar. Its init container has the same resources. */
export interface Proxy {
  readonly container: string;
  /** What keelson's workloads ask for. */
  readonly size: Size;
  /** The pod annotations that set its resources. */
  readonly annotations: Readonly<Record<"requests" | "limits", Readonly<Record<"cpu" | "memory", string>>>>;
  /** Its resources in a default installation, for a pod that has none of those annotations. */
  readonly installed: Part;
  /** Whether those annotations also apply from the pod's namespace. */
  readonly inheritsAnnotations: boolean;
  readonly isInjected: (pod: Metadata, namespace: Metadata) => boolean;
}

/** @see https://istio.io/latest/docs/setup/additional-setup/sidecar-injection/#controlling-the-injection-policy */
export const istioProxy: Proxy = {
  container: "istio-proxy",
  size: { cpu: "100m", memory: "256Mi" },
  annotations: {
    requests: { cpu: "sidecar.istio.io/proxyCPU", memory: "sidecar.istio.io/proxyMemory" },
    limits: { cpu: "sidecar.istio.io/proxyCPULimit", memory: "sidecar.istio.io/proxyMemoryLimit" },
  },
  installed: { requests: { cpu: "100m", memory: "128Mi" }, limits: { cpu: "2", memory: "1Gi" } },
  inheritsAnnotations: false,
  isInjected: (pod, { labels }) => {
    const key = "sidecar.istio.io/inject";
    const isRefused = (pod.labels[key] ?? pod.annotations[key]) === "false";
    if (isRefused || labels["istio-injection"] === "disabled") return false;
    const hasRevision = "istio.io/rev" in labels || "istio.io/rev" in pod.labels;
    return pod.labels[key] === "true" || labels["istio-injection"] === "enabled" || hasRevision;
  },
};

/** @see https://linkerd.io/2/reference/proxy-configuration/ */
export const linkerdProxy: Proxy = {
  container: "linkerd-proxy",
  size: { cpu: "100m", memory: "128Mi" },
  annotations: {
    requests: {
      cpu: "config.linkerd.io/proxy-cpu-request",
      memory: "config.linkerd.io/proxy-memory-request",
    },
    limits: { cpu: "config.linkerd.io/proxy-cpu-limit", memory: "config.linkerd.io/proxy-memory-limit" },
  },
  installed: {},
  inheritsAnnotations: true,
  isInjected: (pod, namespace) => {
    const annotations = { ...namespace.annotations, ...pod.annotations };
    return ["enabled", "ingress"].includes(textAt(annotations, "linkerd.io/inject"));
  },
};

/**
 * The sidecar that the Barman Cloud plugin adds to each instance of a database with an ObjectStore. It runs a Python
 * process for each WAL file that it copies, and buffers the parts of a base backup.
 */
export const backupSidecar = {
  plugin: "barman-cloud.cloudnative-pg.io",
  container: "plugin-barman-cloud",
  size: { cpu: "100m", memory: "512Mi" } satisfies Size,
};

/** The pod annotations that give a proxy its size. As for other containers, its CPU is not limited. */
export function sizeAnnotations({ annotations, size }: Proxy): Readonly<Record<string, string>> {
  const { requests, limits } = annotations;
  return { [requests.cpu]: String(size.cpu), [requests.memory]: size.memory, [limits.memory]: size.memory };
}

/** The resources that a mesh gives the proxy of a pod. */
export function proxyResources(proxy: Proxy, pod: Metadata, namespace: Metadata): Part {
  const given = { ...(proxy.inheritsAnnotations && namespace.annotations), ...pod.annotations };
  const read = (names: Readonly<Record<string, string>>): Part =>
    Object.fromEntries(
      Object.entries(names).flatMap(([resource, name]) => (name in given ? [[resource, given[name]]] : [])),
    );
  const [requests, limits] = [read(proxy.annotations.requests), read(proxy.annotations.limits)];
  return Object.keys({ ...requests, ...limits }).length === 0 ? proxy.installed : { requests, limits };
}

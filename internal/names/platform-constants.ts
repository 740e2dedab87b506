// Values that constructs and platform add-ons must agree on.

/**
 * How the gateway avoids the pods of a failed node, which remain endpoints for almost a minute: it times out a
 * connection early and retries. With two pods it may pick the failed one repeatedly, so there are many attempts.
 * Traefik adds jitter, which keeps retries from synchronising with a steady stream of requests.
 */
export const unreachablePods = { dialTimeout: "300ms", attempts: 16, initialInterval: "50ms" } as const;

/**
 * The label that distinguishes canary pods from primary pods. Flagger rewrites its value in the primary Deployment.
 * If it rewrote the name label instead, no NetworkPolicy would select those pods.
 */
export const trackLabel = "keelson.dev/track";

/** The namespace of the gateway add-on. */
export const gatewayNamespace = "keelson-gateway";

/** The label that kubeadm gives control plane nodes, and the key of their taint. */
export const controlPlaneLabel = "node-role.kubernetes.io/control-plane";

/** Kubernetes' label for a node that gets no load balancer traffic. The gateway's DaemonSet leaves such a node. */
export const noLoadBalancerLabel = "node.kubernetes.io/exclude-from-external-load-balancers";

/** The upper bounds of the gateway's latency histogram. An SLO can count only the requests below one of them. */
export const latencyBucketsMs = [
  10, 25, 50, 100, 200, 250, 300, 500, 1000, 2500, 5000, 10_000, 60_000,
] as const;

/** The ConfigMaps that the monitoring add-on loads from all namespaces: a label, and the data key for each of its values. */
export const monitoringConfigMaps = {
  label: "keelson.dev/monitoring",
  keys: { rules: "rules.yaml", dashboard: "dashboard.json" },
} as const;

/** An annotation of a Job. The Job runs again when this value changes, and not for any other change of its manifest. */
export const jobRevisionAnnotation = "keelson.dev/job-revision";

/** An annotation of the pods and claims of a hosted cluster's etcd: the number of its members. */
export const etcdMembersAnnotation = "keelson.dev/etcd-members";

/** Where a host's timers write metrics, which node-exporter's textfile collector serves. */
export const hostMetricsFolder = "/var/lib/keelson/metrics";

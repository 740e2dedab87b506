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

/** Kubernetes' label for a node that gets no load balancer traffic. The gateway's DaemonSet leaves such a node. */
export const noLoadBalancerLabel = "node.kubernetes.io/exclude-from-external-load-balancers";

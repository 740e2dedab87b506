import type { Chart } from "cdk8s";
import { WebService } from "keelson/constructs";

/** The app's constructs. The same function is used for every cluster. */
export function shop(chart: Chart): void {
  new WebService(chart, "web", {
    // podinfo shows which pod served a request. index.ts preloads it on every node.
    image: "ghcr.io/stefanprodan/podinfo:6.9.2",
    // The image has a user name, but the kubelet needs a numeric ID to verify that it is not root.
    user: 100,
    port: 9898,
    health: { ready: "/readyz", live: "/healthz" },
    expose: { nodePort: 30080 },
    access: { from: ["anywhere"] },
  });
}

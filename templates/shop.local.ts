import type { Chart } from "cdk8s";
import { WebService } from "keelson/constructs";

/** What the app is, wherever it runs. */
export function shop(chart: Chart): void {
  new WebService(chart, "web", {
    // Shows which pod answers. index.ts preloads it on every node.
    image: "ghcr.io/stefanprodan/podinfo:6.9.2",
    // The image names its user, and the kubelet needs the ID to tell that it is not root.
    user: 100,
    port: 9898,
    health: { ready: "/readyz", live: "/healthz" },
    expose: { nodePort: 30080 },
    access: { from: ["anywhere"] },
  });
}

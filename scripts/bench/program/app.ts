import type { Chart } from "cdk8s";
import { WebService } from "keelson/constructs";

/** Where the app answers on every node. */
export const nodePort = 30_080;

/** The app that every contestant deploys. */
export function addDemo(chart: Chart): void {
  new WebService(chart, "demo", {
    image: "keelson.dev/demo:1",
    port: 8080,
    health: { ready: "/readyz", live: "/healthz" },
    expose: { nodePort },
    access: { to: [] },
  });
}

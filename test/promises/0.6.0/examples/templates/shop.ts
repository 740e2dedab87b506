import type { Chart } from "cdk8s";
import { WebService } from "keelson/constructs";

/** The app's constructs. The same function is used for every cluster. */
export function shop(chart: Chart): void {
  new WebService(chart, "web", {
    // Put your own image here.
    image: "nginxinc/nginx-unprivileged:1.29",
    port: 8080,
    health: { ready: "/" },
    expose: { nodePort: 30080 },
    access: { from: ["anywhere"] },
  });
}

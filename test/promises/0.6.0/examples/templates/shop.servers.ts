import type { Chart } from "cdk8s";
import { Route, WebService } from "keelson/constructs";

/** The app's constructs. The same function is used for every cluster. */
export function shop(chart: Chart): void {
  const web = new WebService(chart, "web", {
    // Put your own image here.
    image: "nginxinc/nginx-unprivileged:1.29",
    port: 8080,
    health: { ready: "/" },
  });
  // Put your own host name here, and point it at the gateway's address.
  new Route(chart, "front", { host: "shop.example.com", to: web });
}

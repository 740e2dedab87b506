import { Route, WebService } from "../../../../constructs/index.ts";
import { podinfo, type Scenario } from "./scenario.ts";

/** The example program answers `/` with the answers of all services in its `*_URL` variables. */
const example = {
  image: "keelson.dev/example:1",
  port: 8080,
  health: { ready: "/readyz" },
  size: { cpu: "10m", memory: "64Mi" },
  replicas: 1,
  allow: [{ code: "single-replica", reason: "it is a test" }],
} as const;

/** Three services with `resilience` on a cluster without a mesh, and four clients that the tests reach by routes. */
export const scenario: Scenario = {
  name: "resilience",
  platform: {
    gateway: { services: { "resilience/api": 9001, "resilience/flaky": 9002, "resilience/quick": 9003 } },
  },
  app: (chart) => {
    const api = new WebService(chart, "api", { ...podinfo, replicas: 2, resilience: {} });
    const quick = new WebService(chart, "quick", {
      ...podinfo,
      args: ["--random-delay", "--random-delay-unit=ms", "--random-delay-min=300", "--random-delay-max=301"],
      replicas: 2,
      // All attempts fit into the three seconds that the example program waits.
      resilience: { retries: 4, attemptTimeoutMs: 500 },
    });
    // It has no volume, so it answers /entries with an error.
    const flaky = new WebService(chart, "flaky", {
      ...example,
      resilience: { retries: 0, circuitBreaker: { errorPercent: 50, pauseSeconds: 5 } },
    });
    const clients = {
      // Each call takes a second, so some are always in flight. The example program appends a slash to the URL.
      steady: { uses: { api: { service: api, path: "/delay/1?rest=" } }, access: { to: [] } },
      brisk: { uses: { quick } },
      fused: { uses: { flaky } },
      // It may use one port of the gateway, and its egress is unrestricted.
      stranger: { uses: { flaky }, env: { API_URL: api.url, DIRECT_URL: "http://api.resilience" } },
    } as const;
    for (const [name, props] of Object.entries(clients)) {
      const to = new WebService(chart, name, { ...example, ...props });
      new Route(chart, `${name}-route`, { host: `${name}.resilience.example.com`, to });
    }
  },
};

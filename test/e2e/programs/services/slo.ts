import { Dashboard, Route, WebService } from "../../../../constructs/index.ts";
import { podinfo, type Scenario } from "./scenario.ts";

/** A route with objectives, a workload with an alert, their dashboard, and a webhook that keeps what it receives. */
export const scenario: Scenario = {
  name: "slo",
  platform: { storage: true, monitoring: { webhook: "http://pager.slo/entries" } },
  app: (chart) => {
    const single = { replicas: 1, allow: [{ code: "single-replica", reason: "it is a test" }] } as const;
    const web = new WebService(chart, "web", {
      ...podinfo,
      ...single,
      metrics: { intervalSeconds: 5 },
      alerts: {
        Teapot: {
          when: (pods) => `http_requests_total{${pods},status="418"} > 0`,
          summary: "{{ $labels.pod }} is a teapot",
          forMinutes: 0,
        },
      },
    });
    const slo = { availability: 99.9, latency: { percent: 90, underMs: 300 } } as const;
    for (const name of ["failing", "slow", "healthy"])
      new Route(chart, name, { host: `${name}.slo.example.com`, to: web, slo });
    new Dashboard(chart, "overview");

    new WebService(chart, "pager", {
      ...single,
      image: "keelson.dev/example:1",
      port: 8080,
      health: { ready: "/readyz" },
      size: podinfo.size,
      env: { DATA: "/tmp" },
      access: { from: [{ namespace: "keelson-monitoring" }] },
    });
  },
};

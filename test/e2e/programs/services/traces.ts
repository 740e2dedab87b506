import { Route, WebService } from "../../../../constructs/index.ts";
import { podinfo, type Scenario } from "./scenario.ts";

/** Two services with OpenTelemetry's Go SDK. Neither has any egress beyond what `uses` and `traces` allow. */
export const scenario: Scenario = {
  name: "traces",
  platform: { traces: true },
  app: (chart) => {
    const allow = [{ code: "single-replica", reason: "it is a test" }] as const;
    const single = { ...podinfo, replicas: 1, allow };
    const traced = { ...single, traces: { protocol: "grpc" }, access: { to: [] } } as const;
    const named = "--otel-service-name=$(OTEL_SERVICE_NAME)";
    const api = new WebService(chart, "api", { ...traced, args: [named] });
    const args = [named, "--backend-url=$(API_URL)/echo"];
    const web = new WebService(chart, "web", { ...traced, args, uses: { api } });
    new Route(chart, "front", { host: "traces.example.com", to: web });

    // It may call any address, so only Jaeger's own NetworkPolicy can stop it.
    const backends = [4318, 16_686].map((port) => `--backend-url=http://traces.keelson-traces:${port}/`);
    const probe = new WebService(chart, "probe", {
      ...single,
      args: ["--http-client-timeout=4s", ...backends],
    });
    new Route(chart, "probe-route", { host: "probe.traces.example.com", to: probe });
  },
};

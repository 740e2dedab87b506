import type { Chart } from "cdk8s";
import type { TracesProfile } from "../../clusters/profile.ts";
import { Config, WebService } from "../../constructs/index.ts";
import { yamlSafeJson } from "../../internal/validation/yaml-safe-json.ts";
import { type AddOn, type AddOnPlan, namespaceOf, type PlatformContext } from "../add-on.ts";
import { singleReplica } from "../presets.ts";
import { headerVariable, jaegerConfig, memoryOf, ports } from "./config.ts";
import { type TracesOptions, tracesSchema, validateTraces } from "./options.ts";

type Options = TracesOptions<unknown>;

const name = "traces";
const namespace = namespaceOf({ name });

/**
 * Receives OTLP spans in Jaeger. With an `endpoint`, Jaeger only forwards them, so that the endpoint's credentials stay
 * in one namespace and applications need no egress from the cluster.
 */
export const traces: AddOn<Options> = { schema: tracesSchema, validate: validateTraces, plan };

/** Where the gateway and the applications send their spans. */
export function collectorProfile({ sample = 1 }: Options): TracesProfile {
  const url = (port: number): string => `http://${name}.${namespace}:${port}`;
  return { endpoint: url(ports.http), grpcEndpoint: url(ports.grpc), namespace, sample };
}

function plan(options: Options, context: PlatformContext): AddOnPlan {
  return {
    name,
    images: ["jaeger"],
    podSecurity: "restricted",
    apiGroups: [],
    profile: { traces: collectorProfile(options) },
    render: (chart) => {
      addJaeger(chart, options, context);
    },
  };
}

function addJaeger(chart: Chart, options: Options, context: PlatformContext): void {
  const { endpoint, headers = {}, clients = [] } = options;
  const isStoring = endpoint === undefined;
  const memory = memoryOf(options);
  const data = { "config.yaml": yamlSafeJson(jaegerConfig(options)) };
  const secrets = Object.values(headers).map(
    (value, index) => [headerVariable(index), context.secret(value)] as const,
  );
  const jaeger = new WebService(chart, name, {
    image: context.image("jaeger"),
    user: 10_001,
    size: { cpu: "50m", memory: `${memory}Mi` },
    ...(isStoring && singleReplica("each replica would hold only some spans of a trace")),
    args: ["--config=/etc/jaeger/config.yaml"],
    // By default, Go lets the heap grow to twice the stored traces.
    env: { GOMEMLIMIT: `${Math.floor(memory * 0.8)}MiB`, ...Object.fromEntries(secrets) },
    files: { "/etc/jaeger": new Config(chart, "settings", { data }) },
    port: { otlp: ports.http },
    ports: { grpc: ports.grpc, ...(isStoring && { query: ports.query }) },
    health: { ready: { http: "/status", port: ports.health } },
    ...(context.hasMonitoring && { metrics: { port: ports.metrics } }),
  });
  jaeger.allowFrom("cluster", [ports.http, ports.grpc]);
  for (const client of clients) jaeger.allowFrom({ namespace: client }, [ports.query]);
}

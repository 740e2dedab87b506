// Jaeger 2 is a distribution of the OpenTelemetry Collector, and reads the Collector's configuration format.
import type { TracesOptions } from "./options.ts";

/** The ports of Jaeger's pod. */
export const ports = { http: 4318, grpc: 4317, query: 16_686, health: 13_133, metrics: 8888 } as const;

const tracesPerMebibyte = 10;

/** The environment variable that holds the value of a header, by the header's position in `headers`. */
export function headerVariable(index: number): string {
  return `OTLP_HEADER_${index}`;
}

/** Jaeger's memory limit in MiB. */
export function memoryOf({ memory = "512Mi" }: TracesOptions<unknown>): number {
  return Math.floor(Number.parseFloat(memory) * (memory.endsWith("Gi") ? 1024 : 1));
}

/** The configuration file. `host` is the address that the servers listen on, and is empty for all addresses. */
export function jaegerConfig(options: TracesOptions<unknown>, host = ""): object {
  const { extensions, processors, exporters } =
    options.endpoint === undefined ? storing(options, host) : forwarding(options);
  const all = {
    ...extensions,
    healthcheckv2: { use_v2: true, http: { endpoint: `${host}:${ports.health}` } },
  };
  const protocols = {
    http: { endpoint: `${host}:${ports.http}` },
    grpc: { endpoint: `${host}:${ports.grpc}` },
  };
  const prometheus = { host: host || "0.0.0.0", port: ports.metrics };
  return {
    extensions: all,
    receivers: { otlp: { protocols } },
    processors,
    exporters,
    service: {
      extensions: Object.keys(all),
      pipelines: {
        traces: {
          receivers: ["otlp"],
          processors: Object.keys(processors),
          exporters: Object.keys(exporters),
        },
      },
      telemetry: { metrics: { readers: [{ pull: { exporter: { prometheus } } }] } },
    },
  };
}

type Components = Readonly<Record<"extensions" | "processors" | "exporters", object>>;

/** There is no memory_limiter here. Only a new trace evicts an old one, so a full store would refuse spans forever. */
function storing(options: TracesOptions<unknown>, host: string): Components {
  const { maxTraces = memoryOf(options) * tracesPerMebibyte } = options;
  return {
    extensions: {
      jaeger_storage: { backends: { memory: { memory: { max_traces: maxTraces } } } },
      jaeger_query: {
        storage: { traces: "memory" },
        http: { endpoint: `${host}:${ports.query}` },
        grpc: { endpoint: "127.0.0.1:16685" },
        // Jaeger would otherwise store a trace of each query.
        enable_tracing: false,
      },
    },
    processors: { batch: {} },
    exporters: { jaeger_storage_exporter: { trace_storage: "memory" } },
  };
}

/** While the endpoint is down, spans are queued and retried until the memory_limiter refuses new ones. */
function forwarding(options: TracesOptions<unknown>): Components {
  const names = Object.keys(options.headers ?? {});
  // A lone reference is parsed as YAML, and a number such as a tenant ID would then be rejected. Followed by a second,
  // empty reference, it remains a string.
  const headers = Object.fromEntries(
    names.map((name, index) => [name, `\${env:${headerVariable(index)}}\${env:UNSET:-}`]),
  );
  return {
    extensions: {},
    processors: {
      memory_limiter: { check_interval: "1s", limit_mib: Math.floor(memoryOf(options) * 0.8) },
      batch: {},
    },
    exporters: { otlphttp: { endpoint: options.endpoint, headers } },
  };
}

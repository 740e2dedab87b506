import type { TracesProfile } from "../../../clusters/profile.ts";
import { isOtlpEndpoint, otlpEndpointForm } from "../../../internal/validation/otlp-endpoint.ts";
import {
  dependingOn,
  number,
  object,
  onDemand,
  oneOf,
  satisfying,
} from "../../../internal/validation/schema.ts";
import { check } from "../../core/check.ts";
import type { Draft } from "../../core/draft.ts";
import { type Identity, versionOf } from "../../core/identity.ts";
import type { Peer } from "../../networking/access.ts";
import { isPlainObject } from "../../values/json.ts";
import type { Env, PodProps, Traces } from "./props.ts";

/** How a workload's main container exports its spans. */
export interface SpanExport {
  readonly env: Env;
  /** The collector, for a NetworkPolicy that restricts egress. */
  readonly peer: Peer;
}

const optionsSchema = onDemand(() =>
  object({}, { sample: number({ min: 0, max: 1 }), protocol: oneOf("http/protobuf", "grpc") }),
);
const flagSchema = satisfying(
  "true, false or an object such as { sample: 0.1 }",
  (value) => typeof value === "boolean",
);
const tracesSchema = dependingOn<unknown>((value) => (isPlainObject(value) ? optionsSchema : flagSchema));

/** Validates `traces` against the profile. Returns undefined if the workload does not or cannot export spans. */
export function planSpanExport(
  draft: Draft,
  { traces = false, image }: PodProps,
  identity: Identity,
  collector: TracesProfile | undefined,
): SpanExport | undefined {
  if (traces === false || !check(draft, "traces", traces, tracesSchema)) return undefined;
  if (collector === undefined) {
    draft.report("part-missing", "traces", {
      message: "the spans will not be collected, because the cluster has no traces add-on",
      fix: 'Add traces: true to the cluster\'s platform. For your own collector, add traces: { endpoint: "http://collector.otel:4318", namespace: "otel" } to the profile',
    });
    return undefined;
  }
  const { protocol = "http/protobuf", sample = collector.sample ?? 1 }: Traces =
    traces === true ? {} : traces;
  const endpoint = endpointOf(draft, collector, protocol);
  if (endpoint === undefined) return undefined;
  if (!(sample >= 0 && sample <= 1)) {
    draft.report("invalid-value", "traces", {
      message: "the cluster profile's traces.sample is not a number from 0 to 1",
      fix: "Set traces.sample in the profile to the fraction of traces to keep, such as 0.1",
    });
  }
  const env = {
    ...resourceVariables(identity, image),
    OTEL_EXPORTER_OTLP_ENDPOINT: endpoint,
    OTEL_EXPORTER_OTLP_PROTOCOL: protocol,
    OTEL_TRACES_EXPORTER: "otlp",
    // Most SDKs would also send metrics and logs to the endpoint, and log each rejection.
    OTEL_METRICS_EXPORTER: "none",
    OTEL_LOGS_EXPORTER: "none",
    // A workload follows its caller's decision, so that no trace has gaps.
    OTEL_TRACES_SAMPLER: "parentbased_traceidratio",
    OTEL_TRACES_SAMPLER_ARG: String(sample),
  };
  return { env, peer: peerOf(collector, new URL(endpoint)) };
}

/** Reports egress that is open to every IP address because the profile does not say where the collector runs. */
export function checkCollectorEgress(draft: Draft, { peer }: SpanExport): void {
  if (typeof peer !== "object" || !("host" in peer)) return;
  draft.report("host-unrestricted", "traces", {
    message:
      "a NetworkPolicy cannot match host names, so egress to the collector's port is allowed on every address",
    fix: "Set traces.namespace in the profile if the collector runs in the cluster, or suppress this finding with the construct's `allow` property",
  });
}

function endpointOf(
  draft: Draft,
  collector: TracesProfile,
  protocol: Traces["protocol"],
): string | undefined {
  const [key, port] = protocol === "grpc" ? (["grpcEndpoint", 4317] as const) : (["endpoint", 4318] as const);
  const endpoint = collector[key];
  if (isOtlpEndpoint(endpoint)) return endpoint;
  draft.report("invalid-value", "traces", {
    message: `the cluster profile's traces.${key} is not ${endpoint === undefined ? "set" : otlpEndpointForm}`,
    fix: `Set traces.${key} in the profile, such as "http://collector.otel:${port}"`,
  });
  return undefined;
}

function resourceVariables({ name }: Identity, image: PodProps["image"]): Env {
  const version = versionOf(image);
  const attributes = [
    ...(version === undefined ? [] : [`service.version=${version}`]),
    "k8s.namespace.name=$(OTEL_RESOURCE_ATTRIBUTES_NAMESPACE)",
    "k8s.pod.name=$(OTEL_RESOURCE_ATTRIBUTES_POD_NAME)",
  ];
  return {
    OTEL_SERVICE_NAME: name,
    OTEL_RESOURCE_ATTRIBUTES_NAMESPACE: { field: "metadata.namespace" },
    OTEL_RESOURCE_ATTRIBUTES_POD_NAME: { field: "metadata.name" },
    OTEL_RESOURCE_ATTRIBUTES: attributes.join(","),
  };
}

function peerOf({ namespace }: TracesProfile, { hostname, port, protocol }: URL): Peer {
  // The pods' port may differ from the Service's, so all ports are allowed.
  if (namespace !== undefined) return { namespace };
  const ports = [Number(port || (protocol === "https:" ? 443 : 80))];
  if (hostname.startsWith("[")) return { cidr: `${hostname.slice(1, -1)}/128`, ports };
  return /^[\d.]+$/.test(hostname) ? { cidr: `${hostname}/32`, ports } : { host: hostname, ports };
}

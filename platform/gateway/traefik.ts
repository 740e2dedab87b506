import type { Chart } from "cdk8s";
import type { TracesProfile } from "../../clusters/profile.ts";
import { Config, WebService } from "../../constructs/index.ts";
import { publicEntryPoints } from "../../internal/names/gateway-ports.ts";
import {
  gatewayNamespace,
  latencyBucketsMs,
  unreachablePods,
} from "../../internal/names/platform-constants.ts";
import { yamlSafeJson } from "../../internal/validation/yaml-safe-json.ts";
import type { PlatformContext } from "../add-on.ts";
import { gatewayServiceName } from "./entrance.ts";
import { type Exposure, exposedPods } from "./exposure.ts";
import { ingressArgs, ingressClassOf, ingressRbacRules } from "./ingress.ts";
import { addInternalService, internalArgs, internalPortsPatch } from "./internal-ports.ts";
import type { GatewayOptions } from "./options.ts";
import { type GatewayProxy, proxyRbacRules } from "./proxy.ts";
import { crds } from "./traefik-crds.ts";
import { safeguardVariables } from "./traefik-safeguards.ts";
import {
  addStartupIngress,
  addStartupRoute,
  healthPort as health,
  startupProbePatch,
} from "./traefik-startup.ts";

/** Traefik. All of its Gateways share one address. */
export const traefik: GatewayProxy = {
  gateway: "gateway",
  controllerName: "traefik.io/gateway-controller",
  listeners: [],
  images: ["traefik"],
  group: "traefik.io",
  crds,
  add,
  addStartupRoute,
  metrics: {
    requests: "traefik_service_requests_total",
    durations: "traefik_service_request_duration_seconds_bucket",
    unitMs: 1000,
    status: "code",
    service: "service",
    // Since 3.7.6 the name starts with the route's rule. The second form is that of the older releases in built images.
    serviceOf: (namespace, name) =>
      `(httproute-.+-svc-${namespace}-${name}|${namespace}-${name}-http)-[0-9]+@kubernetesgateway`,
  },
};

function add(
  chart: Chart,
  context: PlatformContext,
  exposure: Exposure,
  options: GatewayOptions,
): WebService {
  const internalPorts = Object.values(options.services ?? {}).toSorted((a, b) => a - b);
  const ingress = ingressClassOf(options);
  const { hasMonitoring, traces } = context;
  const { attempts, initialInterval } = unreachablePods;
  const defaults = { http: { middlewares: { reach: { retry: { attempts, initialInterval } } } } };
  const { address, proxyFrom = [] } = exposure;
  const safeguards = safeguardVariables(context);
  // An argument cannot contain a late value, but it can refer to a variable that does.
  const env = {
    ...(address && { PUBLIC_ADDRESS: address.value }),
    ...Object.fromEntries(proxyFrom.map((range, index) => [`PROXY_FROM_${index}`, range])),
    ...(traces && tracingEnv),
    ...safeguards,
  };
  const proxy = new WebService(chart, "traefik", {
    image: context.image("traefik"),
    user: 65_532,
    size: { cpu: "100m", memory: "256Mi" },
    args: [
      ...argsOf(exposure, options),
      ...(ingress ? ingressArgs(ingress, exposure) : []),
      ...Object.keys(safeguards).map((name) => `$(${name})`),
      ...internalArgs(internalPorts),
      ...(hasMonitoring ? metricsArgs : []),
      ...(traces ? tracingArgs(traces) : []),
    ],
    ...(Object.keys(env).length > 0 && { env }),
    files: {
      "/etc/gateway": new Config(chart, "defaults", { data: { "defaults.yaml": yamlSafeJson(defaults) } }),
    },
    port: 80,
    ports: { https: 443 },
    health: { ready: { http: "/ping", port: health }, live: "tcp", startupSeconds: 300 },
    ...(hasMonitoring && { metrics: { port: health, intervalSeconds: 5 } }),
    rights: [...proxyRbacRules(traefik.group), ...(ingress ? ingressRbacRules : [])],
    ...exposedPods("traefik", exposure, {
      pod: { securityContext },
      container: startupProbePatch(ingress !== undefined),
      ...internalPortsPatch(internalPorts),
    }),
  });
  addInternalService(proxy, internalPorts);
  if (ingress) addStartupIngress(chart, ingress.className);
  return proxy;
}

function argsOf({ address, proxyFrom }: Exposure, options: GatewayOptions): readonly string[] {
  const ingress = ingressClassOf(options);
  const [http, https] = publicEntryPoints(ingress !== undefined);
  const { cidrs, proxyProtocol = false } = options.trustedProxies ?? {};
  const forwarders = proxyProtocol ? undefined : cidrs?.join(",");
  const trusted = proxyFrom?.map((_, index) => `$(PROXY_FROM_${index})`).join(",");
  const published = address
    ? [`${address.kind}=$(PUBLIC_ADDRESS)`]
    : [`service.namespace=${gatewayNamespace}`, `service.name=${gatewayServiceName}`];
  return [
    ...Object.entries({ [http]: 80, [https]: 443 }).flatMap(([name, port]) => [
      `--entrypoints.${name}.address=:${port}`,
      // By default, uploads and streams are closed after a minute.
      `--entrypoints.${name}.transport.respondingtimeouts.readtimeout=0s`,
      `--entrypoints.${name}.http.middlewares=reach@file`,
      ...(trusted === undefined ? [] : [`--entrypoints.${name}.proxyprotocol.trustedips=${trusted}`]),
      ...(forwarders === undefined
        ? []
        : [`--entrypoints.${name}.forwardedheaders.trustedips=${forwarders}`]),
    ]),
    `--serverstransport.forwardingtimeouts.dialtimeout=${unreachablePods.dialTimeout}`,
    `--entrypoints.health.address=:${health}`,
    "--ping=true",
    "--ping.entrypoint=health",
    // By default, Traefik keeps sending requests to deleted pods for two seconds.
    "--providers.providersthrottleduration=100ms",
    "--providers.file.filename=/etc/gateway/defaults.yaml",
    "--providers.file.watch=false",
    "--providers.kubernetesgateway=true",
    ...published.map((setting) => `--providers.kubernetesgateway.statusaddress.${setting}`),
    "--providers.kubernetescrd=true",
    // Ignore objects that are meant for another Traefik in the cluster.
    ...(ingress?.isDefault === true
      ? []
      : ["--providers.kubernetescrd.labelselector=app.kubernetes.io/managed-by=keelson"]),
    "--providers.kubernetescrd.disableclusterscoperesources=true",
    "--providers.kubernetescrd.allowemptyservices=true",
    "--global.checknewversion=false",
    "--global.sendanonymoususage=false",
    "--log.level=INFO",
  ];
}

const metricsArgs = [
  "--metrics.prometheus=true",
  "--metrics.prometheus.entrypoint=health",
  // SLOs are measured per router.
  "--metrics.prometheus.addrouterslabels=true",
  `--metrics.prometheus.buckets=${latencyBucketsMs.map((ms) => ms / 1000).join(",")}`,
];

function tracingArgs({ endpoint, sample = 1 }: TracesProfile): readonly string[] {
  return [
    "--tracing.servicename=gateway",
    `--tracing.samplerate=${sample}`,
    `--tracing.otlp.http.endpoint=${endpoint}/v1/traces`,
  ];
}

// Unless this names its pod, Traefik asks the API server once at startup, and records no spans if that request fails.
const tracingEnv = {
  POD_NAMESPACE: { field: "metadata.namespace" },
  POD_NAME: { field: "metadata.name" },
  OTEL_RESOURCE_ATTRIBUTES: "k8s.namespace.name=$(POD_NAMESPACE),k8s.pod.name=$(POD_NAME)",
} as const;

// Lets the non-root proxy listen on ports 80 and 443.
const securityContext = { sysctls: [{ name: "net.ipv4.ip_unprivileged_port_start", value: "0" }] };

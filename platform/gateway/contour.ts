import type { Chart } from "cdk8s";
import { unreachablePods } from "../../internal/names/platform-constants.ts";
import { Config, jsonPatch, WebService, type WebServicePatch } from "../../constructs/index.ts";
import { yamlSafeJson } from "../../internal/validation/yaml-safe-json.ts";
import type { PlatformContext } from "../add-on.ts";
import { recordEvents, smallContainer, read } from "../presets.ts";
import { crds } from "./contour-crds.ts";
import { gatewayServiceName } from "./entrance.ts";
import { type Exposure, exposedPods } from "./exposure.ts";
import { type GatewayProxy, proxyRbacRules } from "./proxy.ts";

const name = "contour";
const group = "projectcontour.io";
const stats = 8002;
const drainSeconds = 15;

/** Envoy, configured by Contour. */
export const contour: GatewayProxy = {
  gateway: name,
  controllerName: `${group}/gateway-controller`,
  // One Contour serves only one Gateway. On this listener, each HTTPProxy supplies its own certificate.
  listeners: [{ name: "https", protocol: `${group}/https`, port: 443 }],
  images: ["contour", "envoy"],
  group,
  crds,
  add,
  metrics: {
    requests: "envoy_cluster_upstream_rq",
    durations: "envoy_cluster_upstream_rq_time_bucket",
    unitMs: 1,
    status: "envoy_response_code",
    service: "envoy_cluster_name",
    serviceOf: (namespace, service) => `${namespace}_${service}_[0-9]+`,
  },
};

/** Contour runs in each Envoy pod, so that no keys cross the network and no proxy depends on another node. */
function add(chart: Chart, context: PlatformContext, exposure: Exposure): WebService {
  const { address, proxyFrom, noticeSeconds = 0 } = exposure;
  const namespace = chart.namespace ?? "";
  const settings = {
    gateway: { gatewayRef: { name, namespace } },
    "envoy-service-name": gatewayServiceName,
    "envoy-service-namespace": namespace,
    "accesslog-level": "critical",
    timeouts: { "connect-timeout": unreachablePods.dialTimeout },
    cluster: { "circuit-breakers": circuitBreakers },
  };
  const controller = {
    ...smallContainer(context.image("contour"), "256Mi"),
    command: ["contour"],
    env: { CONTOUR_NAMESPACE: namespace },
  };
  return new WebService(chart, name, {
    image: context.image("envoy"),
    user: 65_534,
    size: { cpu: "100m", memory: "256Mi" },
    command: ["envoy"],
    args: [
      ...["--config-path", "/admin/envoy.json", "--service-cluster", namespace, "--service-node", name],
      // By default Envoy starts one thread per CPU of the node, regardless of its memory limit.
      ...["--concurrency", "2", "--disable-hot-restart", "--log-level", "warn"],
    ],
    init: {
      bootstrap: { ...controller, args: ["bootstrap", "/admin/envoy.json", ...xds, loadSheddingFlag] },
    },
    containers: {
      contour: {
        ...controller,
        env: { ...controller.env, ...(address && { PUBLIC_ADDRESS: address.value }) },
        args: [
          ...serve,
          ...(address ? ["--ingress-status-address=$(PUBLIC_ADDRESS)"] : []),
          // Envoy then requires the header on every connection, and has no list of trusted senders.
          ...(proxyFrom ? ["--use-proxy-protocol"] : []),
        ],
      },
    },
    shared: ["/admin"],
    files: {
      "/etc/gateway": new Config(chart, "settings", { data: { "contour.yaml": yamlSafeJson(settings) } }),
    },
    port: 8080,
    ports: { https: 8443 },
    // This port opens once Contour has sent Envoy its listeners.
    health: { ready: { http: "/ready", port: stats } },
    ...(context.hasMonitoring && { metrics: { port: stats, path: "/stats/prometheus", intervalSeconds: 5 } }),
    rights: [
      ...proxyRbacRules(group),
      { verbs: read, resources: ["ingresses.networking.k8s.io"], scope: "cluster" },
      {
        verbs: ["update"],
        resources: [`httpproxies.${group}/status`, "ingresses.networking.k8s.io/status"],
        scope: "cluster",
      },
      { verbs: ["get", "create", "update"], resources: ["leases.coordination.k8s.io"] },
      recordEvents,
    ],
    ...exposedPods(name, exposure, drainPatch(Math.max(drainSeconds, noticeSeconds))),
  });
}

// One Envoy receives all requests for the address. Its defaults allow only 1,024 concurrent requests and 3 concurrent
// retries per Service.
const circuitBreakers = {
  "max-connections": 65_536,
  "max-requests": 65_536,
  "max-pending-requests": 65_536,
  "max-retries": 1024,
};
// Near its memory limit Envoy rejects new requests, instead of being OOM-killed with all open ones.
const loadSheddingFlag = `--overload-max-heap=${200 * 1024 ** 2}`;

const xds = ["--xds-address=127.0.0.1", "--xds-port=8001"];
const serve = [
  ...["serve", "--incluster", "--config-path=/etc/gateway/contour.yaml", ...xds, "--insecure"],
  `--ingress-class-name=${name}`,
  // For the last three kinds, Contour would request API versions that the standard channel does not serve.
  ...["extensionservices", "tlsroutes", "tcproutes", "backendtlspolicies"].map(
    (kind) => `--disable-feature=${kind}`,
  ),
];

/** Envoy drops its connections on SIGTERM, so a preStop hook first gives it time to drain them. */
function drainPatch(seconds: number): Pick<WebServicePatch, "container" | "deployment"> {
  const command = [
    "contour",
    "envoy",
    "shutdown",
    `--check-delay=${seconds - 1}s`,
    "--min-open-connections=1000000",
  ];
  return {
    container: { lifecycle: { preStop: { sleep: { seconds } } } },
    deployment: jsonPatch({
      op: "add",
      path: "/spec/template/spec/containers/1/lifecycle",
      value: { preStop: { exec: { command } } },
    }),
  };
}

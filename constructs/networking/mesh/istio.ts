import { istioProxy, sizeAnnotations } from "../../capacity/injected-containers.ts";
import type { Identity } from "../../core/identity.ts";
import type { Client, Inbound, InboundPort, Mesh, MeshObjects } from "./mesh.ts";
import {
  consecutiveErrors,
  idempotentMethods,
  type ResiliencePolicy,
  retriedStatuses,
} from "./resilience.ts";

const security = "security.istio.io/v1";
const networking = "networking.istio.io/v1";

/** @see https://istio.io/latest/docs/ops/deployment/application-requirements/#ports-used-by-istio */
export const istio: Mesh = {
  tunnelPort: 15_008,
  alwaysTunnels: false,
  // The injector rewrites them to go through the proxy's own port.
  admitsAllProbes: true,
  controlPlane: { namespace: "istio-system", ports: [15_012] },
  mergedMetricsPort: 15_020,
  injection: () => ({ labels: { "sidecar.istio.io/inject": "true" } }),
  proxyAnnotations: {
    ...sizeAnnotations(istioProxy),
    // Without a CPU limit, Envoy would start a worker for each core of the node. Istio's own limit gives it two.
    "proxy.istio.io/config": '{"concurrency":2}',
  },
  authorization,
  resilience,
};

function authorization({ name, labels, selector }: Identity, { ports, plaintextPort }: Inbound): MeshObjects {
  if (ports.length === 0) return {};
  const common = { apiVersion: security, metadata: { name, labels } };
  const pods = { selector: { matchLabels: selector } };
  const plaintext = plaintextPort === undefined ? [] : [{ to: operationOn(plaintextPort) }];
  return {
    peerAuthentication: {
      ...common,
      kind: "PeerAuthentication",
      spec: {
        ...pods,
        mtls: { mode: "STRICT" },
        ...(plaintextPort !== undefined && { portLevelMtls: { [plaintextPort]: { mode: "PERMISSIVE" } } }),
      },
    },
    authorizationPolicy: {
      ...common,
      kind: "AuthorizationPolicy",
      spec: { ...pods, action: "ALLOW", rules: [...ports.flatMap(rulesOf), ...plaintext] },
    },
  };
}

function rulesOf({ number, clients }: InboundPort): readonly object[] {
  // A rule without sources would allow every client.
  if (clients.length === 0) return [];
  const sources = clients === "all" ? [{ principals: ["*"] }] : clients.map(sourceOf);
  return [{ from: sources.map((source) => ({ source })), to: operationOn(number) }];
}

/** The principal is matched by its suffix, because the trust domain is a setting of the installation. */
function sourceOf({ namespace, serviceAccount }: Client): object {
  return serviceAccount === undefined
    ? { namespaces: [namespace] }
    : { principals: [`*/ns/${namespace}/sa/${serviceAccount}`] };
}

function operationOn(port: number): readonly object[] {
  return [{ operation: { ports: [String(port)] } }];
}

function resilience({ name, labels }: Identity, port: number, policy: ResiliencePolicy): MeshObjects {
  const { timeoutSeconds, retries, attemptTimeoutMs, circuitBreaker } = policy;
  const common = { apiVersion: networking, metadata: { name, labels } };
  const unsent = ["connect-failure", "refused-stream"];
  const routeOf = (match: object, attempts: number, retryOn: readonly string[], more = {}): object => ({
    match: [{ port, ...match }],
    route: [{ destination: { host: name, port: { number: port } } }],
    ...(timeoutSeconds !== undefined && { timeout: `${timeoutSeconds}s` }),
    retries: { attempts, retryOn: retryOn.join(","), ...more },
  });
  const method = { regex: idempotentMethods.join("|") };
  // Envoy treats this timeout as a reset.
  const perTry = attemptTimeoutMs === undefined ? {} : { perTryTimeout: `${attemptTimeoutMs}ms` };
  const http = [
    ...(retries === 0
      ? []
      : [routeOf({ method }, retries, [...unsent, "reset", ...retriedStatuses], perTry)]),
    // A request that has reached no pod is safe to send again. Two attempts are Istio's default.
    routeOf({}, 2, unsent),
  ];
  const outlierDetection = circuitBreaker && {
    consecutive5xxErrors: consecutiveErrors(circuitBreaker.errorPercent),
    interval: "1s",
    baseEjectionTime: `${circuitBreaker.pauseSeconds}s`,
    // By default, only a tenth of the pods can be ejected.
    maxEjectionPercent: 100,
  };
  const trafficPolicy = { portLevelSettings: [{ port: { number: port }, outlierDetection }] };
  return {
    virtualService: { ...common, kind: "VirtualService", spec: { hosts: [name], http } },
    ...(outlierDetection && {
      destinationRule: { ...common, kind: "DestinationRule", spec: { host: name, trafficPolicy } },
    }),
  };
}

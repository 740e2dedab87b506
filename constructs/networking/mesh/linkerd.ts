import { linkerdProxy, sizeAnnotations } from "../../capacity/injected-containers.ts";
import type { Identity } from "../../core/identity.ts";
import type { Client, Inbound, InboundPort, Mesh, MeshObjects } from "./mesh.ts";
import {
  consecutiveErrors,
  idempotentMethods,
  type ResiliencePolicy,
  retriedStatuses,
} from "./resilience.ts";

const group = "policy.linkerd.io";

/** Linkerd's default `opaquePorts`. Their protocols cannot be detected, and a Server overrides the default. */
const opaquePorts = new Set([25, 587, 3306, 4444, 5432, 6379, 9300, 11_211]);

/** @see https://linkerd.io/2/reference/authorization-policy/ */
export const linkerd: Mesh = {
  tunnelPort: 4143,
  alwaysTunnels: true,
  admitsAllProbes: false,
  // The identity, destination and policy controllers.
  controlPlane: { namespace: "linkerd", ports: [8080, 8086, 8090] },
  injection: (hasMtls) => ({
    annotations: {
      "linkerd.io/inject": "enabled",
      // Otherwise the tunnel would reach every port that has no Server.
      ...(hasMtls && { "config.linkerd.io/default-inbound-policy": "deny" }),
    },
  }),
  proxyAnnotations: sizeAnnotations(linkerdProxy),
  authorization,
  resilience,
  serviceAnnotations,
};

function authorization(identity: Identity, { ports, plaintextPort }: Inbound): MeshObjects {
  return {
    ...Object.fromEntries(ports.flatMap((port) => Object.entries(portObjects(identity, port)))),
    ...(plaintextPort !== undefined && {
      // No port can have this name, because port names need a letter.
      [`server-${plaintextPort}`]: serverOf(
        identity,
        `${plaintextPort}`,
        plaintextPort,
        "all-unauthenticated",
      ),
    }),
  };
}

function portObjects(identity: Identity, { name: port, number, clients }: InboundPort): MeshObjects {
  const name = `${identity.name}.${port}`;
  const common = { apiVersion: `${group}/v1alpha1`, metadata: { name, labels: identity.labels } };
  // The list must not be empty, so a port without clients names only the workload itself.
  const nobody = [{ kind: "ServiceAccount", name: identity.name }];
  return {
    [`server-${port}`]: serverOf(identity, port, number, "deny"),
    [`authentication-${port}`]: {
      ...common,
      kind: "MeshTLSAuthentication",
      spec:
        clients === "all"
          ? { identities: ["*"] }
          : { identityRefs: clients.length === 0 ? nobody : clients.map(identityRefOf) },
    },
    [`authorizationPolicy-${port}`]: {
      ...common,
      kind: "AuthorizationPolicy",
      spec: {
        targetRef: { group, kind: "Server", name },
        requiredAuthenticationRefs: [{ group, kind: "MeshTLSAuthentication", name }],
      },
    },
  };
}

function serverOf(
  { name, labels, selector }: Identity,
  suffix: string,
  port: number,
  accessPolicy: "deny" | "all-unauthenticated",
): MeshObjects[string] {
  return {
    apiVersion: `${group}/v1beta3`,
    kind: "Server",
    metadata: { name: `${name}.${suffix}`, labels },
    spec: {
      podSelector: { matchLabels: selector },
      port,
      accessPolicy,
      ...(opaquePorts.has(port) && { proxyProtocol: "opaque" }),
    },
  };
}

function identityRefOf({ namespace, serviceAccount }: Client): object {
  return serviceAccount === undefined
    ? { kind: "Namespace", name: namespace }
    : { kind: "ServiceAccount", name: serviceAccount, namespace };
}

/** Retry annotations on the Service would also repeat POST requests, so each group of methods has an HTTPRoute. */
function resilience({ name, labels }: Identity, port: number, policy: ResiliencePolicy): MeshObjects {
  const { timeoutSeconds, retries, attemptTimeoutMs } = policy;
  const timeout = timeoutSeconds === undefined ? {} : { "timeout.linkerd.io/request": `${timeoutSeconds}s` };
  const routeOf = (
    suffix: string,
    annotations: Readonly<Record<string, string>>,
    matches: readonly object[],
  ): MeshObjects[string] => ({
    apiVersion: "gateway.networking.k8s.io/v1",
    kind: "HTTPRoute",
    metadata: { name: `${name}.${suffix}`, labels, annotations },
    // A rule without backends leads to the parent Service.
    spec: { parentRefs: [{ group: "", kind: "Service", name, port }], rules: [{ matches }] },
  });
  const path = { type: "PathPrefix", value: "/" };
  const retry = {
    "retry.linkerd.io/http": retriedStatuses.join(","),
    "retry.linkerd.io/limit": `${retries}`,
    ...(attemptTimeoutMs !== undefined && { "retry.linkerd.io/timeout": `${attemptTimeoutMs}ms` }),
  };
  const idempotent = idempotentMethods.map((method) => ({ path, method }));
  return {
    // Once a port has a route, requests that match none get a 404.
    defaultRoute: routeOf("default", timeout, [{ path }]),
    ...(retries > 0 && { idempotentRoute: routeOf("idempotent", { ...timeout, ...retry }, idempotent) }),
  };
}

function serviceAnnotations({ circuitBreaker }: ResiliencePolicy): Readonly<Record<string, string>> {
  if (circuitBreaker === undefined) return {};
  const accrual = "balancer.linkerd.io/failure-accrual";
  const pause = `${circuitBreaker.pauseSeconds}s`;
  return {
    [accrual]: "consecutive",
    [`${accrual}-consecutive-max-failures`]: `${consecutiveErrors(circuitBreaker.errorPercent)}`,
    [`${accrual}-consecutive-min-penalty`]: pause,
    [`${accrual}-consecutive-max-penalty`]: pause,
  };
}

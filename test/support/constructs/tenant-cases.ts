// Objects for a Tenant with the hosts `shop.example.com` and `*.shop.example.com`, in its namespace `shop`.
import type { KubeObject } from "../../../internal/kube/model/object.ts";

export function objectOf(apiVersion: string, kind: string, fields: object, metadata = {}): KubeObject {
  return { apiVersion, kind, metadata: { name: "case", namespace: "shop", ...metadata }, ...fields };
}

const own = "shop.example.com";
const gatewayApi = "gateway.networking.k8s.io/v1";
const parentRefs = [{ name: "gateway", namespace: "keelson-gateway" }];
const backend = { service: { name: "web", port: { number: 80 } } };
const listener = { name: "http", port: 80, protocol: "HTTP" };

export const route = (spec: object, kind = "HTTPRoute", apiVersion = gatewayApi): KubeObject =>
  objectOf(apiVersion, kind, { spec: { parentRefs, hostnames: [own], ...spec } });
const gateway = (more: object, spec = {}): KubeObject =>
  objectOf(gatewayApi, "Gateway", {
    spec: { gatewayClassName: "gateway", listeners: [{ ...listener, hostname: own, ...more }], ...spec },
  });
const ingressRule = (host: string | undefined, path = "/"): object => ({
  host,
  http: { paths: [{ path, pathType: "ImplementationSpecific", backend }] },
});
export const ingress = (spec: object, annotations = {}): KubeObject =>
  objectOf(
    "networking.k8s.io/v1",
    "Ingress",
    { spec: { ingressClassName: "traefik", rules: [ingressRule(own)], ...spec } },
    { annotations },
  );
const certificate = (spec: object): KubeObject =>
  objectOf("cert-manager.io/v1", "Certificate", {
    spec: { secretName: "case-tls", issuerRef: { name: "keelson" }, dnsNames: [own], ...spec },
  });
const proxy = (spec: object): KubeObject => objectOf("projectcontour.io/v1", "HTTPProxy", { spec });
const canary = (service: object, spec = {}): KubeObject =>
  objectOf("flagger.app/v1beta1", "Canary", {
    spec: {
      targetRef: { apiVersion: "apps/v1", kind: "Deployment", name: "web" },
      service: { port: 80, ...service },
      analysis: { interval: "1m", threshold: 1, iterations: 1 },
      ...spec,
    },
  });
const service = (spec: object, annotations = {}): KubeObject =>
  objectOf("v1", "Service", { spec: { ports: [{ port: 80 }], ...spec } }, { annotations });
const traefik = (kind: string, spec: object): KubeObject => objectOf("traefik.io/v1alpha1", kind, { spec });
const claim = (annotations: object): KubeObject =>
  objectOf(
    "v1",
    "PersistentVolumeClaim",
    { spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } } },
    { annotations },
  );
export const tlsSecret = (name: string): KubeObject =>
  objectOf("v1", "Secret", { stringData: { "tls.crt": "certificate", "tls.key": "key" } }, { name });
export const selectedClaim = claim({ "volume.kubernetes.io/selected-node": "cp1" });

/** Each way to name a host, after one of the team's own wherever there is a list. */
export const hostClaims: Readonly<Record<string, (host: string) => KubeObject>> = {
  "an HTTPRoute": (host) => route({ hostnames: ["a.shop.example.com", host] }),
  "an HTTPRoute of v1beta1": (host) =>
    route({ hostnames: [host] }, "HTTPRoute", "gateway.networking.k8s.io/v1beta1"),
  "a GRPCRoute": (host) => route({ hostnames: ["a.shop.example.com", host] }, "GRPCRoute"),
  "a Gateway": (hostname) => gateway({ hostname }),
  "an Ingress": (host) => ingress({ rules: [ingressRule(own), ingressRule(host)] }),
  "an Ingress of another class": (host) =>
    ingress({ ingressClassName: "contour", rules: [ingressRule(host)] }),
  "an Ingress's tls": (host) => ingress({ tls: [{ hosts: [own] }, { hosts: [own, host] }] }),
  "a Certificate": (host) => certificate({ dnsNames: [own, host] }),
  "a Certificate's commonName": (commonName) => certificate({ commonName }),
  "an HTTPProxy": (fqdn) => proxy({ virtualhost: { fqdn } }),
  "a Canary": (host) => canary({ hosts: [own, host] }),
  "an annotation for ExternalDNS": (host) =>
    service({}, { "external-dns.alpha.kubernetes.io/hostname": `${own}., ${host}` }),
};

const tls = (name: string): object => ({ protocol: "HTTPS", tls: { certificateRefs: [{ name }] } });
const matching = (match: object, kind?: string): KubeObject => route({ rules: [{ matches: [match] }] }, kind);
const traefikRef = (kind: string, name: string): object => ({ group: "traefik.io", kind, name });
const filtered = (name: string): object => ({
  filters: [{ type: "ExtensionRef", extensionRef: traefikRef("Middleware", name) }],
});
const served = (name: string): KubeObject =>
  route({ rules: [{ backendRefs: [traefikRef("TraefikService", name)] }] });
const weighted = (name: string): KubeObject =>
  traefik("TraefikService", { weighted: { services: [{ name, kind: "TraefikService" }] } });
const pathMatcher = (value: string): KubeObject =>
  ingress({}, { "traefik.ingress.kubernetes.io/router.pathMatcher": value });
const including = (namespace: string): KubeObject =>
  proxy({ virtualhost: { fqdn: own }, includes: [{ name: "child", namespace }] });

const includingTcp = (field: string, namespace: string): KubeObject =>
  proxy({
    virtualhost: { fqdn: own, tls: { passthrough: true } },
    tcpproxy: { [field]: { name: "child", namespace } },
  });
const annotated = (key: string, value: string): object => ({
  [`traefik.ingress.kubernetes.io/${key}`]: value,
});

/** An object that the policy admits, a similar one that it refuses, and its reason. */
export const nearMisses: Readonly<Record<string, readonly [KubeObject, KubeObject, RegExp]>> = {
  "a route without hostnames": [
    route({ hostnames: undefined, parentRefs: [{ group: "", kind: "Service", name: "web" }] }),
    route({ hostnames: undefined }),
    /cannot claim every host/,
  ],
  "a GRPCRoute with empty hostnames": [
    route({}, "GRPCRoute"),
    route({ hostnames: [] }, "GRPCRoute"),
    /every host/,
  ],
  "a listener without a hostname": [gateway({}), gateway({ hostname: undefined }), /every host/],
  "an Ingress rule without a host": [ingress({}), ingress({ rules: [ingressRule(undefined)] }), /every host/],
  "a default backend": [ingress({}), ingress({ defaultBackend: backend }), /every host/],
  "a Gateway's address": [gateway({}), gateway({}, { addresses: [{ value: "192.0.2.1" }] }), /its address/],
  "an external IP": [service({}), service({ externalIPs: ["192.0.2.1"] }), /externalIPs/],
  "an existing load balancer": [
    service({ type: "LoadBalancer" }, { "load-balancer.hetzner.cloud/type": "lb11" }),
    service({ type: "LoadBalancer" }, { "load-balancer.hetzner.cloud/name": "edge-api" }),
    /takes over an existing one/,
  ],
  "a listener's own certificate": [gateway(tls("web-tls")), gateway(tls("web")), /must end in "-tls"/],
  "an Ingress's own certificate": [
    ingress({ tls: [{ secretName: "web-tls" }] }),
    ingress({ tls: [{ secretName: "web" }] }),
    /must end in "-tls"/,
  ],
  "a Secret that the gateway would serve": [tlsSecret("web"), tlsSecret("web-tls"), /only cert-manager/],
  "a CA": [certificate({ isCA: false }), certificate({ isCA: true }), /must not be a CA/],
  "a certificate that signs others": [
    certificate({ usages: ["server auth"] }),
    certificate({ usages: ["cert sign"] }),
    /must not be a CA/,
  ],
  "a literal subject": [
    certificate({}),
    certificate({ literalSubject: "CN=blog.example.com" }),
    /other names/,
  ],
  "a certificate for an address": [
    certificate({}),
    certificate({ ipAddresses: ["192.0.2.1"] }),
    /other names/,
  ],
  "two names in one": [
    certificate({}),
    certificate({ dnsNames: ["blog.example.com,a.shop.example.com"] }),
    /cannot claim/,
  ],
  "a backtick in a header": [
    matching({ headers: [{ name: "a", value: "b" }] }),
    matching({ headers: [{ name: "a", value: "b`" }] }),
    /backtick/,
  ],
  "a backtick in a path": [
    matching({ path: { type: "RegularExpression", value: "/a" } }),
    matching({ path: { type: "RegularExpression", value: "/a`" } }),
    /backtick/,
  ],
  "a backtick in a gRPC method": [
    matching({ method: { type: "RegularExpression", method: "a" } }, "GRPCRoute"),
    matching({ method: { type: "RegularExpression", method: "a`" } }, "GRPCRoute"),
    /backtick/,
  ],
  "a backtick in an Ingress": [ingress({}), ingress({ rules: [ingressRule(own, "/`")] }), /backtick/],
  "a rule as a path matcher": [pathMatcher("PathRegexp"), pathMatcher("Path || Path"), /name of a matcher/],
  "a backend of another provider": [served("web"), served("api@internal"), /"@"/],
  "a filter of another provider": [
    route({ rules: [filtered("limit")] }),
    route({ rules: [filtered("blog-limit@kubernetescrd")] }),
    /"@"/,
  ],
  "a weighted backend of another provider": [weighted("web"), weighted("api@internal"), /"@"/],
  "another namespace's Middleware on an Ingress": [
    ingress({}, annotated("router.middlewares", "shop-login@kubernetescrd, shop-limit@kubernetescrd")),
    ingress({}, annotated("router.middlewares", "shop-login@kubernetescrd, blog-token@kubernetescrd")),
    /of its own namespace/,
  ],
  "another provider's Middleware on an Ingress": [
    ingress({}, annotated("router.entrypoints", "web")),
    ingress({}, annotated("router.Middlewares", "shop-login@file")),
    /of its own namespace/,
  ],
  "another namespace's ServersTransport on a Service": [
    service({}, annotated("service.serverstransport", "shop-mtls@kubernetescrd")),
    service({}, annotated("service.serverstransport", "blog-mtls@kubernetescrd")),
    /of its own namespace/,
  ],
  "a mirror": [
    weighted("web"),
    traefik("TraefikService", { mirroring: { name: "web" } }),
    /must be weighted/,
  ],
  "a Middleware that connects elsewhere": [
    traefik("Middleware", { stripPrefix: { prefixes: ["/a"] } }),
    traefik("Middleware", { forwardAuth: { address: "http://web.blog" } }),
    /only an administrator/,
  ],
  "another namespace's HTTPProxy": [including("shop"), including("blog"), /another namespace/],
  ...Object.fromEntries(
    ["include", "includes"].map((field) => [
      `another namespace's HTTPProxy in tcpproxy.${field}`,
      [includingTcp(field, "shop"), includingTcp(field, "blog"), /another namespace/],
    ]),
  ),
  "another namespace's placeholder": [
    proxy({ virtualhost: { fqdn: "web.shop.invalid" } }),
    proxy({ virtualhost: { fqdn: "web.blog.invalid" } }),
    /cannot claim web\.blog\.invalid/,
  ],
  "a Canary for a mesh": [
    canary({}, { provider: "gatewayapi:v1" }),
    canary({}, { provider: "istio" }),
    /provider/,
  ],
  "a claim on a chosen node": [claim({}), selectedClaim, /only the scheduler/],
};

function podSpec(more: object, restartPolicy = "Always"): object {
  const securityContext = {
    allowPrivilegeEscalation: false,
    runAsNonRoot: true,
    capabilities: { drop: ["ALL"] },
    seccompProfile: { type: "RuntimeDefault" },
  };
  return {
    restartPolicy,
    containers: [{ name: "app", image: "registry.example/app:1", securityContext }],
    ...more,
  };
}

const labels = { app: "case" };
const controller = (kind: string) => (more: object) =>
  objectOf("apps/v1", kind, {
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: podSpec(more) } },
  });
const jobSpec = (more: object): object => ({ spec: { template: { spec: podSpec(more, "Never") } } });

/** Objects with these fields in their pod spec. */
export const podOwners = {
  Pod: (more: object) => objectOf("v1", "Pod", { spec: podSpec(more) }),
  Deployment: controller("Deployment"),
  StatefulSet: controller("StatefulSet"),
  DaemonSet: controller("DaemonSet"),
  Job: (more: object) => objectOf("batch/v1", "Job", jobSpec(more)),
  CronJob: (more: object) =>
    objectOf("batch/v1", "CronJob", { spec: { schedule: "@daily", jobTemplate: jobSpec(more) } }),
};
export const replicaSet = controller("ReplicaSet");

const issuerRef = { kind: "ClusterIssuer", name: "keelson" };
const request = Buffer.from("request").toString("base64");
const challengePath = "/.well-known/acme-challenge/token";
const solver = { name: "cm-acme-http-solver-abcde", port: 8089 };

/** What cert-manager 1.21 writes to issue a certificate with an HTTP-01 challenge, from its source. */
export const ofCertManager: readonly KubeObject[] = [
  certificate({ usages: ["digital signature", "key encipherment"] }),
  objectOf("cert-manager.io/v1", "CertificateRequest", { spec: { issuerRef, request } }),
  objectOf("acme.cert-manager.io/v1", "Order", { spec: { issuerRef, request, dnsNames: [own] } }),
  objectOf("acme.cert-manager.io/v1", "Challenge", {
    spec: {
      ...{ issuerRef, dnsName: own, type: "HTTP-01", solver: {}, token: "token", key: "key" },
      ...{ url: "https://acme.example/1", authorizationURL: "https://acme.example/2" },
    },
  }),
  podOwners.Pod({ nodeSelector: { "kubernetes.io/os": "linux" }, automountServiceAccountToken: false }),
  service({}, { "auth.istio.io/8089": "NONE" }),
  route({
    rules: [
      {
        matches: [{ path: { type: "Exact", value: challengePath } }],
        backendRefs: [{ ...solver, group: "", kind: "Service", namespace: "shop", weight: 1 }],
      },
    ],
  }),
  ingress(
    { rules: [ingressRule(own, challengePath)] },
    { "nginx.ingress.kubernetes.io/whitelist-source-range": "0.0.0.0/0,::/0" },
  ),
  tlsSecret("case-tls"),
];

import assert from "node:assert/strict";
import { ApiObject, type Chart } from "cdk8s";
import type { GatewayProfile, Profile } from "../../clusters/profile.ts";
import { allow, GrpcRoute, Route, type RouteProps } from "../../constructs/index.ts";
import { render } from "../../constructs/testing/index.ts";

const addOn = {
  name: "gateway",
  namespace: "keelson-gateway",
  className: "gateway",
  implementation: "traefik",
} as const;
const on = (gateway: Partial<GatewayProfile> = {}): Profile => ({
  kubernetes: "1.35",
  gateway: { ...addOn, ...gateway },
});
const serving = on({ ingress: { className: "traefik", isDefault: true } });
const beside = on({ ingress: { className: "public", isDefault: false } });
const contour = on({ name: "contour", className: "contour", implementation: "contour" });

const objectOf = (apiVersion: string, kind: string, spec: object, metadata = {}) => ({
  apiVersion,
  kind,
  metadata: { name: "app", ...metadata },
  spec,
});
const ingress = (ingressClassName?: string, annotations = {}) =>
  objectOf(
    "networking.k8s.io/v1",
    "Ingress",
    { ingressClassName, rules: [{ host: "app.example.com" }] },
    { annotations },
  );
const traefik = (kind: string, spec = {}, labels = {}) =>
  objectOf("traefik.io/v1alpha1", kind, spec, { labels });
const httpRoute = (parent: object) =>
  objectOf("gateway.networking.k8s.io/v1", "HTTPRoute", { parentRefs: [parent] });

function codesOf(
  profile: Profile,
  objects: readonly ReturnType<typeof objectOf>[],
  more?: (chart: Chart) => void,
): string {
  const app = render(
    (chart) => {
      for (const [index, object] of objects.entries()) new ApiObject(chart, String(index), object);
      more?.(chart);
    },
    { profile },
  );
  return app.findings
    .map(({ code }) => code)
    .filter((code) => /^route-|^target-/.test(code))
    .join();
}

describe("traffic objects that nothing serves", () => {
  const nginxClass = objectOf(
    "networking.k8s.io/v1",
    "IngressClass",
    { controller: "k8s.io/ingress-nginx" },
    { name: "nginx" },
  );
  const rows = {
    "an Ingress, on a gateway that has not chosen them": [on(), [ingress()], true],
    "an Ingress, on a platform without a gateway": [
      { kubernetes: "1.35", lacks: ["metrics"] },
      [ingress()],
      true,
    ],
    "an Ingress, on an unknown cluster": [{ kubernetes: "1.35" }, [ingress("nginx")], false],
    "an Ingress without a class, with a default class": [serving, [ingress()], false],
    "an Ingress without a class, beside another controller": [beside, [ingress()], true],
    "another class": [serving, [ingress("nginx")], true],
    "another class by annotation": [
      serving,
      [ingress(undefined, { "kubernetes.io/ingress.class": "nginx" })],
      true,
    ],
    "a class of the profile": [
      { ...serving, ingress: { className: "nginx", namespace: "nginx" } },
      [ingress("nginx")],
      false,
    ],
    "a class of the app": [serving, [ingress("nginx"), nginxClass], false],
    "Contour's class": [contour, [ingress("contour")], false],
    "an unknown entry point": [
      serving,
      [ingress("traefik", { "traefik.ingress.kubernetes.io/router.entrypoints": "web, lan" })],
      true,
    ],
    "an unlabelled Middleware": [on(), [traefik("Middleware")], true],
    "a labelled Middleware": [
      on(),
      [traefik("Middleware", {}, { "app.kubernetes.io/managed-by": "keelson" })],
      false,
    ],
    "an IngressRoute on websecure": [
      serving,
      [traefik("IngressRoute", { entryPoints: ["websecure"] })],
      false,
    ],
    "an IngressRoute on https": [serving, [traefik("IngressRoute", { entryPoints: ["https"] })], true],
    "an IngressRoute of another class": [
      serving,
      [traefik("IngressRoute", { ingressClassName: "lan" })],
      true,
    ],
    "a route on the add-on's Gateway": [
      on(),
      [httpRoute({ name: "gateway", namespace: "keelson-gateway" })],
      false,
    ],
    "a route on an unknown Gateway": [on(), [httpRoute({ name: "gateway" })], true],
    "a mesh's route": [on(), [httpRoute({ kind: "Service", name: "web" })], false],
  } as const;

  for (const [name, [profile, objects, isReported]] of Object.entries(rows)) {
    it(`${isReported ? "reports" : "accepts"} ${name}`, () => {
      assert.equal(codesOf(profile, objects), isReported ? "route-unserved" : "");
    });
  }

  it("reports an issuer that the cluster does not have", () => {
    const profile = { ...serving, certificates: { issuer: "keelson" } };
    const naming = (issuer: string): string =>
      codesOf(profile, [ingress("traefik", { "cert-manager.io/cluster-issuer": issuer })]);

    assert.deepEqual([naming("letsencrypt-prod"), naming("keelson")], ["target-missing", ""]);
  });

  it("reports a Certificate's ClusterIssuer only if the profile has another one", () => {
    const profile = { ...serving, certificates: { issuer: "keelson" } };
    const naming = (kind: string, name: string, cluster: Profile = profile): string =>
      codesOf(cluster, [objectOf("cert-manager.io/v1", "Certificate", { issuerRef: { kind, name } })]);

    assert.equal(naming("ClusterIssuer", "letsencrypt-prod"), "target-missing");
    assert.equal(naming("ClusterIssuer", "keelson"), "");
    assert.equal(naming("Issuer", "letsencrypt-prod"), "");
    assert.equal(naming("ClusterIssuer", "letsencrypt-prod", serving), "");
  });

  for (const [key, value, isReported] of [
    ["nginx.ingress.kubernetes.io/rewrite-target", "/$2", true],
    ["nginx.ingress.kubernetes.io/use-regex", "true", true],
    ["nginx.ingress.kubernetes.io/backend-protocol", "HTTPS", true],
    ["nginx.ingress.kubernetes.io/backend-protocol", "HTTP", false],
    ["nginx.ingress.kubernetes.io/ssl-passthrough", "true", true],
    ["nginx.ingress.kubernetes.io/ssl-passthrough", "false", false],
    ["traefik.ingress.kubernetes.io/router.middlewares", "shop-a@kubernetescrd, login", true],
    ["traefik.ingress.kubernetes.io/router.middlewares", "shop-a@kubernetescrd, b@file", false],
  ] as const) {
    it(`${isReported ? "reports" : "accepts"} an Ingress with ${key}: ${value}`, () => {
      assert.equal(
        codesOf(serving, [ingress(undefined, { [key]: value })]),
        isReported ? "route-unsupported" : "",
      );
    });
  }
});

describe("an Ingress that relies on another controller's protection", () => {
  const nginx = "nginx.ingress.kubernetes.io";
  const login = { [`${nginx}/auth-url`]: "https://login.example.com" };

  for (const [key, value, isRefused] of [
    [`${nginx}/auth-type`, "basic", true],
    [`${nginx}/auth-tls-secret`, "ca", true],
    [`${nginx}/whitelist-source-range`, "10.0.0.0/8", true],
    [`${nginx}/allowlist-source-range`, "10.0.0.0/8", true],
    [`${nginx}/denylist-source-range`, "10.0.0.0/8", true],
    [`${nginx}/server-snippet`, "location /metrics { deny all; }", true],
    ["ingress.kubernetes.io/auth-secret", "users", true],
    ["traefik.ingress.kubernetes.io/whitelist-source-range", "10.0.0.0/8", true],
    ["traefik.frontend.auth.basic", "users", true],
    ["nginx.org/basic-auth-secret", "users", true],
    ["nginx.com/jwt-key", "key", true],
    ["haproxy.org/allow-list", "10.0.0.0/8", true],
    ["haproxy-ingress.github.io/oauth", "oauth2_proxy", true],
    ["haproxy.router.openshift.io/ip_whitelist", "10.0.0.0/8", true],
    ["alb.ingress.kubernetes.io/inbound-cidrs", "10.0.0.0/8", true],
    ["alb.ingress.kubernetes.io/scheme", "internal", true],
    ["konghq.com/plugins", "key-auth", true],
    [`${nginx}/configuration-snippet`, "access_by_lua_block { require('login').check() }", true],
    ["haproxy-ingress.github.io/config-backend", "http-request deny if { path /admin }", true],
    ["haproxy.org/backend-config-snippet", "tcp-request content reject unless { src 10.0.0.0/8 }", true],
    ["haproxy.org/client-ca", "shop/ca", true],
    ["alb.ingress.kubernetes.io/mutual-authentication", '[{"port":443,"mode":"verify"}]', true],
    ["ingress.pomerium.io/allowed_domains", '["example.com"]', true],
    ["ingress.pomerium.io/allow_any_authenticated_user", "true", true],
    ["k8s.apisix.apache.org/plugin-config-name", "login", true],
    [`${nginx}/limit-whitelist`, "10.0.0.0/8", false],
    ["ingress.pomerium.io/allow_websockets", "true", false],
    [`${nginx}/proxy-body-size`, "0", false],
    [`${nginx}/cors-allow-origin`, "*", false],
    [`${nginx}/enable-global-auth`, "false", false],
    [`${nginx}/whitelist-source-range`, "0.0.0.0/0", false],
    [`${nginx}/configuration-snippet`, 'more_set_headers "Access-Control-Allow-Origin: *";', false],
    ["traefik.ingress.kubernetes.io/router.middlewares", "shop-auth@kubernetescrd", false],
    ["example.com/auth-team", "blue", false],
  ] as const) {
    it(`is ${isRefused ? "refused" : "accepted"} with ${key}: ${value}`, () => {
      assert.equal(
        codesOf(serving, [ingress(undefined, { [key]: value })]),
        isRefused ? "route-unprotected" : "",
      );
    });
  }

  it("is refused only if this gateway serves it", () => {
    assert.equal(codesOf(serving, [ingress("nginx", login)]), "route-unserved");
    assert.equal(codesOf(contour, [ingress("contour", login)]), "route-unprotected");
  });

  it("is refused by Contour with Traefik's TLS options, which may require a client certificate", () => {
    const options = { "traefik.ingress.kubernetes.io/router.tls.options": "shop-clients@kubernetescrd" };

    assert.equal(codesOf(contour, [ingress("contour", options)]), "route-unprotected");
    assert.equal(codesOf(serving, [ingress("traefik", options)]), "");
  });

  const backend = { service: { name: "app", port: { number: 80 } } };
  const byPath = { rules: [{ http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }] };
  const kong = { annotations: { "konghq.com/plugins": "key-auth" } };
  const middleware = {
    annotations: { "traefik.ingress.kubernetes.io/service.middlewares": "shop-login@kubernetescrd" },
  };
  for (const [what, ingressClassName, spec, metadata, isRefused] of [
    ["a login on the Service of a path", "traefik", byPath, kong, true],
    ["a login on its default backend", "traefik", { defaultBackend: backend }, kong, true],
    ["a login on another Service", "traefik", byPath, { ...kong, name: "admin" }, false],
    ["a login on a namesake of its Service", "traefik", byPath, { ...kong, namespace: "other" }, false],
    ["a Middleware on its Service", "traefik", byPath, middleware, false],
    ["a Middleware on its Service", "contour", byPath, middleware, true],
  ] as const) {
    it(`is ${isRefused ? "refused" : "accepted"} by ${ingressClassName} with ${what}`, () => {
      const codes = codesOf(ingressClassName === "contour" ? contour : serving, [
        objectOf("networking.k8s.io/v1", "Ingress", { ingressClassName, ...spec }),
        objectOf("v1", "Service", { ports: [{ port: 80 }] }, metadata),
      ]);

      assert.equal(codes.includes("route-unprotected"), isRefused);
    });
  }

  it("is accepted with a reason", () => {
    const suppress = (chart: Chart): void => {
      allow(chart, { code: "route-unprotected", reason: "the app has its own login" });
    };

    assert.equal(codesOf(serving, [ingress("traefik", login)], suppress), "");
  });
});

describe("a Route to a Service by its name", () => {
  const routed = (to: unknown, profile = on()) =>
    render((chart) => new Route(chart, "front", { host: "app.example.com", to } as RouteProps), { profile });

  it("refers to it in the route's namespace, or with a ReferenceGrant in another", () => {
    const app = routed([
      { service: "grafana", port: 80, weight: 9 },
      { service: "old", namespace: "legacy", port: 3000 },
    ]);

    const backendRefs = [
      { name: "grafana", port: 80, weight: 9 },
      { name: "old", namespace: "legacy", port: 3000 },
    ];
    assert.partialDeepStrictEqual(app.get("HTTPRoute"), { spec: { rules: [{ backendRefs }] } });
    assert.equal(app.get("ReferenceGrant").metadata.namespace, "legacy");
  });

  it("works with an ingress controller", () => {
    const app = routed(
      { service: "grafana", port: 80 },
      { kubernetes: "1.35", ingress: { className: "nginx", namespace: "nginx" } },
    );

    assert.match(JSON.stringify(app.get("Ingress")), /"service":\{"name":"grafana","port":\{"number":80\}/);
  });

  it("needs the number of the port", () => {
    for (const to of [{ service: "grafana" }, { service: "grafana", port: "http" }])
      assert.deepEqual(
        routed(to).findings.map(({ fieldPath }) => fieldPath),
        ["to.port"],
      );
  });
});

describe("a route with tls on a gateway with a shared certificate", () => {
  const https = { name: "gateway-https", hosts: ["*.example.com", "example.org"] };
  const profile = { ...on({ https }), certificates: { issuer: "keelson" } };
  const to = { service: "web", port: 80 };

  for (const [host, isCovered] of [
    [["shop.example.com", "example.org"], true],
    [["*.example.com"], true],
    [["example.com"], false],
    [["a.shop.example.com"], false],
    [["shop.example.com", "shop.example.org"], false],
  ] as const) {
    it(`${isCovered ? "uses it" : "orders its own"} for ${host.join(" and ")}`, () => {
      for (const Kind of [Route, GrpcRoute]) {
        const app = render((chart) => new Kind(chart, "front", { host, to, tls: true }), { profile });

        const own = app.objects.filter(({ kind }) => kind === "Certificate" || kind === "Gateway");
        assert.equal(own.length, isCovered ? 0 : 2);
        const parentRefs = [{ name: isCovered ? https.name : "front" }];
        assert.partialDeepStrictEqual(app.get(Kind === Route ? "HTTPRoute" : "GRPCRoute", "front"), {
          spec: { parentRefs },
        });
      }
    });
  }
});

import assert from "node:assert/strict";
import type { Chart } from "cdk8s";
import { Job, type Profile, Route, WebService, Worker } from "../../constructs/index.ts";
import { consecutiveErrors } from "../../constructs/networking/mesh/resilience.ts";
import { render, type Rendering } from "../../constructs/testing/index.ts";
import { at, listAt } from "../../constructs/values/manifest-fields.ts";
import { meshSample } from "../support/constructs/mesh-sample.ts";
import { ownEnv } from "../support/constructs/constructs.ts";

const image = "ghcr.io/acme/shop:1.4.2";
const service = { image, port: 8080, health: { ready: "tcp" } } as const;
const monitoring = { namespace: "monitoring", labels: {} };
const gateway = { name: "gateway", namespace: "keelson-gateway", implementation: "traefik" } as const;

function shop(profile: Partial<Profile>, app: (chart: Chart) => unknown): Rendering {
  return render(app, { namespace: "shop", profile: { kubernetes: "1.35", ...profile } });
}

/** A NetworkPolicy's rules as `peer: ports`. */
function rulesOf(app: Rendering, name: string, direction: "ingress" | "egress"): readonly string[] {
  return listAt(app.get("NetworkPolicy", name), "spec", direction)
    .flatMap((rule) => {
      const ports = listAt(rule, "ports").map(({ port }) => String(port));
      const peers = listAt(rule, direction === "ingress" ? "from" : "to").map((peer) => {
        const labels = ["namespaceSelector", "podSelector"].map((key) => at(peer, key, "matchLabels") ?? {});
        return labels.flatMap((each) => Object.values(each) as string[]).join("/") || "*";
      });
      return (peers.length === 0 ? ["anywhere"] : peers).map((peer) => `${peer}: ${ports.join(" ")}`);
    })
    .filter((rule) => !rule.endsWith("53 53"));
}

const podsOf = (app: Rendering, name: string): string =>
  JSON.stringify(at(app.get("Deployment", name), "spec", "template", "metadata"));
const findingsIn = (app: Rendering): readonly string[] =>
  app.findings.map(({ code, constructPath, fieldPath }) => `${code} ${constructPath} ${fieldPath}`);

describe("A profile with a mesh", () => {
  function app(chart: Chart): void {
    const api = new WebService(chart, "api", service);
    const admin = new WebService(chart, "admin", { ...service, ports: { debug: 6060 } });
    new Worker(chart, "mailer", { image, uses: { api, admin }, access: { to: [] } });
  }
  const ports = {
    istio: { tunnel: 15_008, controlPlane: "istio-system: 15012" },
    linkerd: { tunnel: 4143, controlPlane: "linkerd: 8080 8086 8090" },
  };

  for (const mesh of ["istio", "linkerd"] as const) {
    const { tunnel, controlPlane } = ports[mesh];

    it(`changes only NetworkPolicies until a workload asks for ${mesh}`, () => {
      const others = ({ objects }: Rendering) => objects.filter(({ kind }) => kind !== "NetworkPolicy");

      const meshed = shop({ mesh }, app);

      assert.deepEqual(others(meshed), others(shop({}, app)));
      meshed.expectFindings();
    });

    it(`opens the tunnel of ${mesh} only to clients that may reach every port`, () => {
      const meshed = shop({ mesh }, app);

      assert.deepEqual(rulesOf(meshed, "api", "ingress"), [`mailer: 8080 ${tunnel}`]);
      assert.deepEqual(rulesOf(meshed, "admin", "ingress"), ["mailer: 8080"]);
      assert.deepEqual(rulesOf(meshed, "mailer", "egress"), [
        `api: 8080 ${tunnel}`,
        `admin: 8080 ${tunnel}`,
        controlPlane,
      ]);
    });

    it(`adds the proxy of ${mesh} to a service with mtls or resilience and to its clients only`, () => {
      const meshed = shop({ mesh }, (chart) => {
        const strict = new WebService(chart, "strict", { ...service, mtls: true });
        const timed = new WebService(chart, "timed", { ...service, resilience: {} });
        const web = new WebService(chart, "web", { ...service, uses: { strict } });
        new Worker(chart, "listed", { image, access: { to: [timed] } });
        new Worker(chart, "outside", { image, uses: { web } });
      });

      const names = ["strict", "timed", "web", "listed", "outside"];
      const injected = names.filter((name) => /io\/inject":"(true|enabled)/.test(podsOf(meshed, name)));
      assert.deepEqual(injected, ["strict", "timed", "web", "listed"]);
      meshed.expectFindings();
    });
  }

  it("gives a Job a new name when it gets a proxy, because its pod template is immutable", () => {
    const [plain, meshed] = [false, true].map((mtls) =>
      shop({ mesh: "istio" }, (chart) => new Job(chart, "migrate", { image, mtls })).get("Job"),
    );

    assert.notEqual(plain?.metadata.name, meshed?.metadata.name);
  });

  it("converts an error rate to consecutive errors", () => {
    assert.deepEqual([1, 10, 25, 50, 90].map(consecutiveErrors), [1, 2, 3, 5, 33]);
  });
});

describe("Istio", () => {
  const app = shop({ mesh: "istio", monitoring }, meshSample);
  const on = (port: number) => [{ operation: { ports: [String(port)] } }];
  const from = (...accounts: readonly string[]) =>
    accounts.map((name) => ({ source: { principals: [`*/ns/shop/sa/${name}`] } }));
  const rulesIn = (meshed: Rendering, name: string) =>
    at(meshed.get("AuthorizationPolicy", name), "spec", "rules");

  it("requires mutual TLS, except on a separate metrics port", () => {
    app.expectFindings();
    assert.deepEqual(app.get("PeerAuthentication", "api")["spec"], {
      selector: { matchLabels: { "app.kubernetes.io/name": "api" } },
      mtls: { mode: "STRICT" },
      portLevelMtls: { 9090: { mode: "PERMISSIVE" } },
    });
  });

  it("authorizes each client for the ports that it uses", () => {
    assert.deepEqual(rulesIn(app, "api"), [
      { from: from("mailer"), to: on(8080) },
      { from: [{ source: { namespaces: ["ops"] } }], to: on(8081) },
      { to: on(9090) },
    ]);
    assert.deepEqual(rulesIn(app, "db"), [{ from: from("db", "api", "migrate"), to: on(5432) }]);
    assert.deepEqual(rulesIn(app, "open"), [{ from: [{ source: { principals: ["*"] } }], to: on(8080) }]);
  });

  it("follows patches of the port and of a client's ServiceAccount", () => {
    const patched = shop({ mesh: "istio" }, (chart) => {
      const container = {
        ports: [
          { containerPort: 8080, $patch: "delete" },
          { name: "http", containerPort: 8000 },
        ],
      };
      const api = new WebService(chart, "api", { ...service, mtls: true, patch: { container } });
      new Worker(chart, "mailer", { image, uses: { api }, patch: { pod: { serviceAccountName: "shared" } } });
    });

    assert.deepEqual(rulesIn(patched, "api"), [{ from: from("shared"), to: on(8000) }]);
  });

  it("repeats only idempotent requests that have reached a pod", () => {
    const route = [{ destination: { host: "api", port: { number: 80 } } }];

    assert.deepEqual(at(app.get("VirtualService", "api"), "spec", "http"), [
      {
        match: [{ port: 80, method: { regex: "GET|HEAD|OPTIONS|PUT|DELETE" } }],
        route,
        timeout: "2s",
        retries: {
          attempts: 3,
          retryOn: "connect-failure,refused-stream,reset,502,503",
          perTryTimeout: "500ms",
        },
      },
      {
        match: [{ port: 80 }],
        route,
        timeout: "2s",
        retries: { attempts: 2, retryOn: "connect-failure,refused-stream" },
      },
    ]);
    assert.equal(listAt(app.get("VirtualService", "open"), "spec", "http").length, 1);
  });

  it("ejects failing pods", () => {
    const outlierDetection = { consecutive5xxErrors: 5, baseEjectionTime: "20s", maxEjectionPercent: 100 };

    assert.partialDeepStrictEqual(app.get("DestinationRule")["spec"], {
      host: "api",
      trafficPolicy: { portLevelSettings: [{ port: { number: 80 }, outlierDetection }] },
    });
  });

  it("lets Prometheus reach the merged metrics, to which Istio rewrites the scrape annotations", () => {
    const scraped = shop({ mesh: "istio", monitoring: { ...monitoring, finds: "annotations" } }, (chart) => {
      new WebService(chart, "api", { ...service, mtls: true, metrics: {}, access: { from: ["namespace"] } });
    });

    assert.ok(rulesOf(scraped, "api", "ingress").includes("monitoring: 15020"));
    scraped.expectFindings();
  });

  it("lets Prometheus reach the proxy of a workload without metrics, which Istio annotates too", () => {
    const mailer = (chart: Chart) => new Worker(chart, "mailer", { image });

    const annotated = shop({ mesh: "istio", monitoring: { ...monitoring, finds: "annotations" } }, mailer);
    const monitored = shop({ mesh: "istio", monitoring }, mailer);

    assert.deepEqual(rulesOf(annotated, "mailer", "ingress"), ["monitoring: 15020"]);
    assert.deepEqual(rulesOf(monitored, "mailer", "ingress"), []);
    annotated.expectFindings();
  });
});

describe("Linkerd", () => {
  const app = shop({ mesh: "linkerd", monitoring }, meshSample);
  const clientsOf = (name: string) => app.get("MeshTLSAuthentication", name)["spec"];
  const annotationsOf = (kind: string, name: string) => at(app.get(kind, name), "metadata", "annotations");

  it("denies every port by default, and opens the tunnel to all clients", () => {
    app.expectFindings();
    assert.match(podsOf(app, "api"), /default-inbound-policy":"deny"/);
    assert.doesNotMatch(podsOf(app, "mailer"), /default-inbound-policy/);
    assert.deepEqual(rulesOf(app, "api", "ingress"), [
      "ops: 8081 4143",
      "mailer: 8080 4143",
      "monitoring: 9090 4143",
    ]);
  });

  it("authorizes each client for the ports that it uses", () => {
    const group = "policy.linkerd.io";

    assert.partialDeepStrictEqual(app.get("Server", "api.http")["spec"], {
      port: 8080,
      accessPolicy: "deny",
    });
    assert.deepEqual(app.get("AuthorizationPolicy", "api.http")["spec"], {
      targetRef: { group, kind: "Server", name: "api.http" },
      requiredAuthenticationRefs: [{ group, kind: "MeshTLSAuthentication", name: "api.http" }],
    });
    assert.deepEqual(["api.http", "api.admin", "api.unused", "open.http"].map(clientsOf), [
      { identityRefs: [{ kind: "ServiceAccount", name: "mailer", namespace: "shop" }] },
      { identityRefs: [{ kind: "Namespace", name: "ops" }] },
      { identityRefs: [{ kind: "ServiceAccount", name: "api" }] },
      { identities: ["*"] },
    ]);
    assert.equal(at(app.get("Server", "api.9090"), "spec", "accessPolicy"), "all-unauthenticated");
  });

  it("keeps a database port opaque", () => {
    assert.equal(at(app.get("Server", "db.main"), "spec", "proxyProtocol"), "opaque");
  });

  it("repeats only idempotent requests, and routes all others too", () => {
    const timeout = { "timeout.linkerd.io/request": "2s" };
    const [rule] = listAt(app.get("HTTPRoute", "api.idempotent"), "spec", "rules");

    assert.deepEqual(annotationsOf("HTTPRoute", "api.default"), timeout);
    assert.deepEqual(annotationsOf("HTTPRoute", "api.idempotent"), {
      ...timeout,
      "retry.linkerd.io/http": "502,503",
      "retry.linkerd.io/limit": "3",
      "retry.linkerd.io/timeout": "500ms",
    });
    assert.deepEqual(
      listAt(rule, "matches").map(({ method }) => method),
      ["GET", "HEAD", "OPTIONS", "PUT", "DELETE"],
    );
  });

  it("puts the circuit breaker on the Service", () => {
    const accrual = "balancer.linkerd.io/failure-accrual";

    assert.deepEqual(annotationsOf("Service", "api"), {
      [accrual]: "consecutive",
      [`${accrual}-consecutive-max-failures`]: "5",
      [`${accrual}-consecutive-min-penalty`]: "20s",
      [`${accrual}-consecutive-max-penalty`]: "20s",
    });
    assert.equal(annotationsOf("Service", "open"), undefined);
  });
});

describe("resilience without a mesh", () => {
  const profile = { gateway: { ...gateway, services: { "shop/api": 9001 } } };
  let url = "";
  const app = shop(profile, (chart) => {
    const api = new WebService(chart, "api", { ...service, ports: { admin: 8081 }, resilience: {} });
    const admin = { service: api, port: "admin" };
    new Worker(chart, "mailer", { image, uses: { api }, access: { to: [] } });
    new Worker(chart, "operator", { image, uses: { admin }, access: { to: [] } });
    new Route(chart, "front", { host: "shop.example.com", to: api });
    url = api.url;
  });
  const envOf = (name: string) =>
    ownEnv(
      listAt(listAt(app.get("Deployment", name), "spec", "template", "spec", "containers")[0], "env"),
    ).map(({ value }) => value);

  it("gives clients of the main port the gateway's address, and leaves other ports and routes alone", () => {
    const [rule] = listAt(app.get("HTTPRoute"), "spec", "rules");

    app.expectFindings();
    assert.equal(url, "http://internal.keelson-gateway:9001");
    assert.deepEqual(envOf("mailer"), ["internal.keelson-gateway", "9001", url]);
    assert.deepEqual(envOf("operator"), ["api.shop", "8081"]);
    assert.deepEqual(rule?.["backendRefs"], [{ name: "api", port: 80 }]);
  });

  it("opens the gateway's port only to the clients of the main port", () => {
    assert.equal(app.get("NetworkPolicy", "internal-9001").metadata.namespace, "keelson-gateway");
    assert.deepEqual(rulesOf(app, "internal-9001", "ingress"), [
      "shop/mailer: 9001",
      "keelson-gateway: 9001",
    ]);
    assert.deepEqual(rulesOf(app, "mailer", "egress"), ["api: 8080", "keelson-gateway/traefik: 9001"]);
    assert.deepEqual(rulesOf(app, "operator", "egress"), ["api: 8081"]);
    assert.ok(rulesOf(app, "api", "ingress").includes("keelson-gateway/traefik: 8080"));
  });

  it('takes "namespace" to mean that of the service, and admits nobody to a service without clients', () => {
    const admitted = (from: readonly "namespace"[]) =>
      rulesOf(
        shop(
          profile,
          (chart) => new WebService(chart, "api", { ...service, resilience: {}, access: { from } }),
        ),
        "internal-9001",
        "ingress",
      );

    assert.deepEqual(admitted(["namespace"]), ["shop: 9001"]);
    assert.deepEqual(admitted([]), []);
  });

  it("is left to the mesh if there is one", () => {
    const meshed = shop({ ...profile, mesh: "istio" }, (chart) => {
      url = new WebService(chart, "api", { ...service, resilience: {} }).url;
    });

    assert.equal(url, "http://api.shop");
    assert.ok(!meshed.objects.some(({ apiVersion }) => apiVersion.startsWith("traefik.io")));
  });
});

describe("The findings about mtls and resilience", () => {
  const istio = { mesh: "istio" } as const;
  const from = { access: { from: ["namespace"] } };
  const rows: Readonly<Record<string, readonly [Partial<Profile>, object, string]>> = {
    "mtls without a mesh": [{ gateway }, { mtls: true }, "mesh-missing test/api mtls"],
    "mtls that is no boolean": [istio, { mtls: "strict" }, "wrong-type test/api mtls"],
    "a gRPC probe behind Linkerd": [
      { mesh: "linkerd" },
      { mtls: true, health: { ready: "grpc" } },
      "invalid-value test/api health.ready",
    ],
    "an HTTPS probe behind Linkerd": [
      { mesh: "linkerd" },
      { mtls: true, health: { ready: "/up", live: { https: "/up" } } },
      "invalid-value test/api health.live",
    ],
    "mtls on an exposed Service": [
      istio,
      { mtls: true, expose: "loadBalancer" },
      "invalid-value test/api mtls",
    ],
    "mtls with an address range as a client": [
      istio,
      { mtls: true, access: { from: [{ cidr: "10.0.0.0/8" }] } },
      "half-open test/api mtls",
    ],
    "mtls with an invalid client": [
      istio,
      { mtls: true, access: { from: [null] } },
      "invalid-value test/api access.from.0",
    ],
    "mtls with metrics on the main port": [
      { ...istio, monitoring },
      { mtls: true, metrics: {} },
      "metrics-unscraped test/api metrics.port",
    ],
    "resilience without a mesh or a gateway": [{}, { resilience: {} }, "gateway-missing test/api resilience"],
    "resilience without a gateway port": [
      { gateway },
      { resilience: {} },
      "gateway-missing test/api resilience",
    ],
    "resilience for another protocol": [
      istio,
      { port: { redis: 6379 }, resilience: {} },
      "invalid-value test/api resilience",
    ],
    "resilience that is no object": [istio, { resilience: null }, "invalid-value test/api resilience"],
    "too many retries": [istio, { resilience: { retries: 11 } }, "invalid-value test/api resilience.retries"],
    "an attempt's timeout without retries": [
      istio,
      { resilience: { retries: 0, attemptTimeoutMs: 500 } },
      "invalid-value test/api resilience.attemptTimeoutMs",
    ],
    "an attempt's timeout that is the request's": [
      istio,
      { resilience: { timeoutSeconds: 1, attemptTimeoutMs: 1000 } },
      "invalid-value test/api resilience.attemptTimeoutMs",
    ],
    "a rate limit, which only routes have": [
      istio,
      { resilience: { rateLimit: { perSecond: 1 } } },
      "unknown-property test/api resilience.rateLimit",
    ],
  };
  for (const [name, [profile, props, expected]] of Object.entries(rows)) {
    it(`report ${name}`, () => {
      const app = shop(
        profile,
        (chart) => new WebService(chart, "api", { ...service, ...(from as object), ...props }),
      );

      assert.deepEqual(findingsIn(app), [expected]);
    });
  }

  it("name a mesh that keelson does not know", () => {
    const { findings } = shop(
      { mesh: "Istio" as never },
      (chart) => new Worker(chart, "api", { image, mtls: true }),
    );

    assert.match(findings[0]?.message ?? "", /has the unknown mesh "Istio"/);
  });

  it("say what to install, and which port is free", () => {
    const { findings } = shop({ gateway: { ...gateway, services: { "shop/cart": 9001 } } }, (chart) => {
      new WebService(chart, "api", {
        ...service,
        access: { from: ["namespace"] },
        mtls: true,
        resilience: {},
      });
    });

    assert.match(findings[0]?.fix ?? "", /^Install Istio or Linkerd/);
    assert.match(findings[1]?.fix ?? "", /gateway: \{ services: \{ "shop\/api": 9002 \} \}/);
  });

  it("report a route from the gateway add-on to a service with mtls, but not one from another gateway", () => {
    const routed = (namespace: string) =>
      shop({ ...istio, gateway: { name: "edge", namespace } }, (chart) => {
        const to = new WebService(chart, "api", { ...service, mtls: true });
        new Route(chart, "front", { host: "shop.example.com", to });
      });

    assert.deepEqual(findingsIn(routed("keelson-gateway")), ["route-refused test/api mtls"]);
    assert.deepEqual(findingsIn(routed("istio-ingress")), []);
  });

  it("report an allowed client without a proxy", () => {
    const called = (mtls: boolean) =>
      shop(istio, (chart) => {
        const mailer = new Worker(chart, "mailer", { image, mtls });
        new WebService(chart, "api", { ...service, mtls: true, access: { from: [mailer] } });
      });

    assert.deepEqual(findingsIn(called(false)), ["half-open test/api mtls"]);
    assert.deepEqual(findingsIn(called(true)), []);
  });

  it("report a client that needs Linkerd's tunnel but may reach only some ports", () => {
    function app(chart: Chart): void {
      const api = new WebService(chart, "api", { ...service, ports: { admin: 8081 }, resilience: {} });
      new Worker(chart, "mailer", { image, uses: { api } });
    }

    assert.deepEqual(findingsIn(shop({ mesh: "linkerd" }, app)), ["half-open test/api access.from"]);
    assert.deepEqual(findingsIn(shop(istio, app)), []);
  });
});

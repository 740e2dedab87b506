import { readFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";
import { join } from "node:path";
import type { Chart } from "cdk8s";
import { Config, HelmChart, Job, RawObject, WebService, Worker } from "../../../../constructs/index.ts";
import { ExistingCluster, Workload } from "../../../../stacks/index.ts";
import { istioImages, nodeImage } from "../../../tools/istio-images.ts";

/** What this program deploys. */
export type MeshProgram =
  | { readonly part: "istio"; readonly charts: string }
  | { readonly part: "shop" }
  | { readonly part: "load"; readonly engine: "objects" | "set"; readonly mtls: boolean };

const program = JSON.parse(process.env["TEST_PROGRAM"] ?? "") as MeshProgram;
const kubeconfig = readFileSync(process.env["TEST_KUBECONFIG"] ?? "", "utf8");
const monitoring = { namespace: "monitoring", labels: {}, finds: "annotations" } as const;
const profile = {
  kubernetes: "1.35",
  mesh: "istio",
  ...(program.part === "shop" && { monitoring }),
} as const;
const clusters = [new ExistingCluster("lab", { kubeconfig, profile })];

const node = ["node", "/app/app.mjs"];
const idle = ["sleep", "86400"];
const service = { command: [...node, "serve"], port: 8080, health: { ready: "/" } } as const;

if (program.part === "istio") {
  new Workload("istio", {
    clusters,
    namespace: { name: "istio-system", podSecurity: "privileged" },
    app: (chart) => {
      addIstio(chart, program.charts);
    },
  });
} else if (program.part === "shop") {
  new Workload("shop", { clusters, engine: "set", wait: true, app: addShop });
  new Workload("monitoring", {
    clusters,
    engine: "set",
    wait: true,
    app: (chart) => {
      new Worker(chart, "prometheus", { ...podsIn(chart), command: idle });
    },
  });
} else {
  const { engine, mtls } = program;
  new Workload(engine, {
    clusters,
    engine,
    wait: true,
    app: (chart) => {
      const pods = { ...podsIn(chart), ...(mtls && { podAnnotations: smallProxy() }) };
      const api = new WebService(chart, "api", { ...pods, ...service, replicas: 2, mtls });
      new Worker(chart, "client", {
        ...pods,
        command: [...node, "load", "http://api"],
        uses: { api },
        access: { to: [] },
      });
    },
  });
}

/** Follows docs/constructs/service-mesh.md, but turns off what needs Istio's own Envoy filters. */
function addIstio(chart: Chart, charts: string): void {
  const base = { validationFailurePolicy: "Fail" };
  const global = istioImages;
  const resources = { requests: { cpu: "10m", memory: "128Mi" } };
  const env = {
    CLOUD_PLATFORM: "none",
    PILOT_ENABLE_METADATA_EXCHANGE: "false",
    PILOT_ENABLE_ALPN_FILTER: "false",
  };
  const meshConfig = { defaultConfig: { proxyMetadata: { ...env, PEER_METADATA_DISCOVERY: "false" } } };
  new HelmChart(chart, "istio-base", { chart: join(charts, "base"), values: { base } });
  new HelmChart(chart, "istio-cni", { chart: join(charts, "istio-cni"), values: { global, resources } });
  new HelmChart(chart, "istiod", {
    chart: join(charts, "istio-control/istio-discovery"),
    values: {
      base,
      global,
      cni: { enabled: true },
      resources,
      env,
      meshConfig,
      telemetry: { enabled: false },
    },
  });
}

function addShop(chart: Chart): void {
  const pods = podsIn(chart);
  const api = new WebService(chart, "api", {
    ...pods,
    ...service,
    ports: { "http-admin": 8081 },
    metrics: { port: 9090 },
    mtls: true,
    resilience: {
      timeoutSeconds: 4,
      attemptTimeoutMs: 3000,
      circuitBreaker: { errorPercent: 50, pauseSeconds: 5 },
    },
  });
  const client = { ...pods, uses: { api }, access: { to: [] } };
  new Worker(chart, "mailer", { ...client, command: idle });
  api.allowFrom(new Worker(chart, "ops", { ...pods, command: idle, mtls: true }), [8081]);
  new Worker(chart, "outsider", { ...pods, command: idle });
  const { image, size, files } = pods;
  const untilReady = ["sh", "-c", "until wget -qO- http://api; do sleep 1; done"];
  new Job(chart, "report", {
    image,
    size,
    files,
    uses: { api },
    command: ["wget", "-qO-", "http://api/?job"],
    init: { first: { image, size, command: untilReady } },
  });
  // Lets these two past the NetworkPolicy, so that only the mesh can refuse them.
  const name = "app.kubernetes.io/name";
  const strangers = { matchExpressions: [{ key: name, operator: "In", values: ["ops", "outsider"] }] };
  new RawObject(chart, "strangers", {
    apiVersion: "networking.k8s.io/v1",
    kind: "NetworkPolicy",
    metadata: { name: "strangers" },
    spec: {
      podSelector: { matchLabels: { [name]: "api" } },
      ingress: [{ from: [{ podSelector: strangers }] }],
    },
  });
}

function podsIn(chart: Chart) {
  const source = stripTypeScriptTypes(readFileSync(join(import.meta.dirname, "app.ts"), "utf8"));
  return {
    image: nodeImage,
    size: { cpu: "20m", memory: "256Mi" },
    replicas: 1,
    shutdownSeconds: 10,
    files: { "/app": new Config(chart, "app", { data: { "app.mjs": source } }) },
  } as const;
}

/** With the default request, the pods of two rollouts would not fit on a node with two cores. */
function smallProxy(): Readonly<Record<string, string>> {
  return { "sidecar.istio.io/proxyCPU": "20m" };
}

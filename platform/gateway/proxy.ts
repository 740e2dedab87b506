import type { Chart } from "cdk8s";
import { Config, type Right, WebService, type WebServicePatch } from "../../constructs/index.ts";
import { unreachablePods } from "../../clusters/data/platform-terms.ts";
import { imageName } from "../images.ts";
import type { Site } from "../part.ts";
import { read } from "../program.ts";

const health = 8082;

/** Traefik, behind an address of the load balancer. */
export function addProxy(chart: Chart, site: Site): void {
  const { isMonitored, hasFewWorkers } = site;
  const { attempts, initialInterval } = unreachablePods;
  const defaults = { http: { middlewares: { reach: { retry: { attempts, initialInterval } } } } };
  new WebService(chart, "traefik", {
    image: imageName("traefik"),
    user: 65_532,
    size: { cpu: "100m", memory: "256Mi" },
    args: [...argsOf(chart.namespace ?? ""), ...(isMonitored ? metricsArgs : [])],
    files: {
      "/etc/gateway": new Config(chart, "defaults", { data: { "defaults.yaml": JSON.stringify(defaults) } }),
    },
    port: 80,
    ports: { https: 443 },
    health: { ready: { http: "/ping", port: health }, live: "tcp" },
    expose: "loadBalancer",
    ...(isMonitored && { metrics: { port: health, intervalSeconds: 5 } }),
    ...(hasFewWorkers && {
      nodes: { tolerate: [{ key: "node-role.kubernetes.io/control-plane", operator: "Exists" }] },
    }),
    rights,
    patch: patchOf(site),
  });
}

function argsOf(namespace: string): readonly string[] {
  return [
    ...Object.entries({ http: 80, https: 443 }).flatMap(([name, port]) => [
      `--entrypoints.${name}.address=:${port}`,
      // Otherwise uploads and streams end after a minute.
      `--entrypoints.${name}.transport.respondingtimeouts.readtimeout=0s`,
      `--entrypoints.${name}.http.middlewares=reach@file`,
    ]),
    `--serverstransport.forwardingtimeouts.dialtimeout=${unreachablePods.dialTimeout}`,
    `--entrypoints.health.address=:${health}`,
    "--ping=true",
    "--ping.entrypoint=health",
    "--providers.file.filename=/etc/gateway/defaults.yaml",
    "--providers.file.watch=false",
    "--providers.kubernetesgateway=true",
    `--providers.kubernetesgateway.statusaddress.service.namespace=${namespace}`,
    "--providers.kubernetesgateway.statusaddress.service.name=traefik",
    "--providers.kubernetescrd=true",
    // What is meant for another Traefik of the cluster is not served here.
    "--providers.kubernetescrd.labelselector=app.kubernetes.io/managed-by=keelson",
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
  "--metrics.prometheus.buckets=0.01,0.025,0.05,0.1,0.25,0.5,1,2.5,5,10,60",
];

function patchOf({ isBalanced }: Site): WebServicePatch {
  // The listeners of the Gateway have the ports that people use, which others than root may open in this pod.
  const securityContext = { sysctls: [{ name: "net.ipv4.ip_unprivileged_port_start", value: "0" }] };
  if (!isBalanced) return { pod: { securityContext } };
  const apart = {
    maxSkew: 1,
    topologyKey: "kubernetes.io/hostname",
    whenUnsatisfiable: "DoNotSchedule",
    nodeTaintsPolicy: "Honor",
    labelSelector: { matchLabels: { "app.kubernetes.io/name": "traefik" } },
    matchLabelKeys: ["pod-template-hash"],
  } as const;
  return {
    pod: { securityContext, topologySpreadConstraints: [apart] },
    // The node that has the address uses its own proxy: that of a dead node stays an endpoint for most of a minute.
    service: { spec: { externalTrafficPolicy: "Local" } },
  };
}

const kinds = ["gatewayclasses", "gateways", "httproutes", "grpcroutes", "backendtlspolicies"] as const;
const rights: readonly Right[] = [
  { verbs: read, resources: ["services", "secrets", "configmaps"], scope: "cluster" },
  { verbs: read, resources: ["namespaces"] },
  { verbs: read, resources: ["endpointslices.discovery.k8s.io", "*.traefik.io"], scope: "cluster" },
  { verbs: read, resources: [...kinds, "referencegrants"].map(inGroup), scope: "cluster" },
  { verbs: ["update"], resources: kinds.map((kind) => `${inGroup(kind)}/status` as const), scope: "cluster" },
];

function inGroup(kind: string): `${string}.${string}` {
  return `${kind}.gateway.networking.k8s.io`;
}

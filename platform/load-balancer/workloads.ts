import type { Chart } from "cdk8s";
import { Config, NodeAgent, type Right, SecretRef, Worker } from "../../constructs/index.ts";
import type { PlatformContext } from "../add-on.ts";
import { recordEvents, manage, read, reviewClients } from "../presets.ts";

/** The Secret with which speakers authenticate each other. The controller creates it. */
const memberlist = "memberlist";
/** Probed by TCP, because a request for the metrics needs a token. */
const metrics = 7472;
const configurationKinds: readonly `${string}.${string}`[] = [
  ...(["bfdprofiles", "bgpadvertisements", "bgppeers", "communities"] as const),
  ...(["ipaddresspools", "l2advertisements"] as const),
].map((kind): `${string}.${string}` => `${kind}.metallb.io`);

/** Controller and speakers report configuration errors in these objects, and watch them in all namespaces. */
const configurationStates: Right = {
  verbs: manage,
  resources: statuses("configurationstates"),
  scope: "cluster",
};

/** Adds MetalLB's controller, which assigns addresses to Services. */
export function addController(chart: Chart, context: PlatformContext): void {
  new Worker(chart, "controller", {
    image: context.image("metallb-controller"),
    user: 65_534,
    // The controller runs the same validation as its webhook.
    args: [`--port=${metrics}`, "--log-level=info", "--webhook-mode=disabled"],
    env: {
      METALLB_NAMESPACE: { field: "metadata.namespace" },
      METALLB_POD_NAME: { field: "metadata.name" },
      METALLB_DEPLOYMENT: "controller",
      METALLB_ML_SECRET_NAME: memberlist,
    },
    replicas: 1,
    health: { ready: { tcp: metrics } },
    rights: [
      { verbs: read, resources: ["services"], scope: "cluster" },
      { verbs: ["update"], resources: ["services/status"], scope: "cluster" },
      { verbs: read, resources: ["namespaces", "nodes"] },
      recordEvents,
      reviewClients,
      { verbs: [...read, "create", "update", "patch", "delete"], resources: ["secrets"] },
      { verbs: ["get"], resources: ["deployments.apps"], names: ["controller"] },
      { verbs: read, resources: configurationKinds },
      { verbs: ["update"], resources: ["ipaddresspools.metallb.io/status"] },
      // Its own pod, which owns its ConfigurationState.
      { verbs: ["get"], resources: ["pods"] },
      configurationStates,
    ],
    allow: [{ code: "single-replica", reason: "assigned addresses keep working while it is down" }],
  });
}

/** Adds MetalLB's speaker, which runs on every node and answers ARP requests for the addresses. */
export function addSpeaker(chart: Chart, context: PlatformContext): void {
  const excluded = new Config(chart, "interfaces", { data: { "excludel2.yaml": excludedInterfaces } });
  new NodeAgent(chart, "speaker", {
    image: context.image("metallb-speaker"),
    args: [
      `--port=${metrics}`,
      "--log-level=info",
      ...(context.hasFewWorkers ? ["--ignore-exclude-lb"] : []),
    ],
    env: {
      METALLB_NAMESPACE: { field: "metadata.namespace" },
      METALLB_NODE_NAME: { field: "spec.nodeName" },
      METALLB_POD_NAME: { field: "metadata.name" },
      METALLB_HOST: { field: "status.hostIP" },
      METALLB_ML_BIND_ADDR: { field: "status.podIP" },
      METALLB_ML_LABELS: "app.kubernetes.io/name=speaker",
      METALLB_ML_SECRET_KEY_PATH: "/etc/ml_secret_key",
    },
    files: { "/etc/ml_secret_key": new SecretRef(memberlist), "/etc/metallb": excluded },
    health: { ready: { tcp: metrics } },
    rights: [
      { verbs: read, resources: ["services", "endpointslices.discovery.k8s.io"], scope: "cluster" },
      { verbs: read, resources: ["namespaces", "nodes"] },
      recordEvents,
      reviewClients,
      { verbs: read, resources: ["pods", "secrets", "configmaps", ...configurationKinds] },
      { verbs: ["*"], resources: statuses("servicel2statuses"), scope: "cluster" },
      { verbs: ["*"], resources: statuses("servicebgpstatuses") },
      configurationStates,
    ],
    patch: {
      pod: { hostNetwork: true, securityContext: { runAsNonRoot: false } },
      container: {
        securityContext: {
          runAsUser: 0,
          runAsNonRoot: false,
          capabilities: { drop: ["ALL"], add: ["NET_RAW"] },
        },
      },
    },
  });
}

function statuses(kind: string): readonly `${string}.${string}`[] {
  return [`${kind}.metallb.io`, `${kind}.metallb.io/status`];
}

/** Addresses are not announced on interfaces that lead to pods. */
const excludedInterfaces = `announcedInterfacesToExclude:
${["docker.*", "cbr.*", "dummy.*", "virbr.*", "lxcbr.*", "veth.*", "lo$", "cali.*", "tunl.*", "flannel.*"]
  .concat("kube-ipvs.*", "cni.*", "nodelocaldns.*")
  .map((name) => `  - "^${name}"`)
  .join("\n")}
`;

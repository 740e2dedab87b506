import { nthAddress, parseCidr } from "../../../clusters/cidr.ts";
import type { Cluster } from "../../../clusters/cluster.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { Pod, type Service } from "../../../internal/kube/model/kinds.ts";
import { hasEnded } from "../../../internal/kube/model/pod-state.ts";
import { describePods, isUnready, unreadyPods } from "../../../internal/kube/unready-pods.ts";
import { scaled } from "../../../internal/waiting/timeout-scale.ts";
import type { Operation } from "../../core/host/operation.ts";
import {
  blockedForwarding,
  failedPodTraffic,
  type PodProbe,
  type NetworkProblem,
  stuckPod,
} from "./explain.ts";
import { onHosts, type Probe, type ProbeContext, type ProbeHost, sendProbes } from "./packets.ts";
import { nextIn } from "./peers.ts";
import { persist } from "./persist.ts";
import { type Reply, sendFromPods } from "./pod-requests.ts";
import { CheckPods, type PodAddresses, podPort } from "./pods.ts";
import { unlessObstructed } from "./unknown.ts";

export interface PodCheck extends Pick<ProbeContext, "warn"> {
  readonly cluster: Cluster;
  readonly client: KubeClient;
  /** The hosts that get a pod, by node name, in the order of the ring. */
  readonly nodes: ReadonlyMap<string, ProbeHost>;
  /** How long the pods, and the system pods that they need, may take to start. */
  readonly startMs: number;
  /** As in the check's request. */
  readonly endsAt?: number | undefined;
}

/** How long rules may take to reach a node whose system pods are ready. */
const retryForMs = 15_000;

/** How many of the following nodes each one exchanges large packets with. That covers every pair of seven nodes. */
const largePeers = 3;

/** After an API server's restart, kube-proxy's watches back off for up to a minute, and it misses the new Service. */
const retryServiceForMs = 75_000;

/**
 * Starts a pod on each node, and returns a problem for each that does not reach the next node's pod, a Service or DNS,
 * and for each node that does not forward a NodePort. It deletes the pods in any case.
 */
export async function findPodProblems(
  operation: Operation,
  check: PodCheck,
): Promise<readonly NetworkProblem[]> {
  const { cluster, client, nodes, warn } = check;
  if (nodes.size === 0) return [];
  const pods = new CheckPods(client, operation.signal);
  try {
    return await unlessObstructed(probeWith(pods, operation, check), (reason, isRefused) => {
      warn(cluster.name, notProbed(reason), isRefused);
    });
  } finally {
    await pods.delete((message) => {
      warn(cluster.name, message);
    });
  }
}

/** Says that an obstacle has kept the pods' probes from running. Pure. */
export function notProbed(obstacle: string): string {
  return `pod traffic was not probed: ${obstacle}`;
}

async function probeWith(
  pods: CheckPods,
  operation: Operation,
  check: PodCheck,
): Promise<readonly NetworkProblem[]> {
  const { cluster, nodes, startMs, warn, endsAt } = check;
  const service = await pods.create([...nodes.keys()], cluster.network.ipv6 !== undefined);
  const policies = await pods.policies();
  const log = (why: string): void => {
    operation.log(cluster.name, why);
  };
  const patienceMs = endsAt && Math.min(Math.max(endsAt - performance.now() - 4000, 8000), startMs - 5000);
  const addresses = await pods.addresses(startMs, log, patienceMs);
  const stuck = [...nodes].flatMap(([node, host]) => {
    const outcome = addresses.get(node);
    return typeof outcome === "object" && "why" in outcome ? [stuckPod(host, outcome.why)] : [];
  });
  if (stuck.length > 0) return stuck;
  const running = new Map<ProbeHost, PodAddresses>();
  for (const [node, host] of nodes) {
    const outcome = addresses.get(node) ?? "the pod was deleted";
    if (typeof outcome === "string") warn(host.name, notProbed(outcome));
    else if (!("why" in outcome)) running.set(host, outcome);
  }
  const scene = { ...check, service, running, isSelected: policies.length > 0, signal: operation.signal };
  const fromPods = await probeFromPods(scene);
  const problems = fromPods.length > 0 ? fromPods : await probeNodePorts(scene);
  if (problems.length === 0 || !scene.isSelected) return problems;
  const names = policies.map((name) => `"${name}"`).join(", ");
  warn(
    cluster.name,
    `the check's pods got no answer, but NetworkPolicy ${names} in kube-system selects them`,
    true,
  );
  return [];
}

interface Scene extends PodCheck {
  readonly service: Service;
  /** Whether a NetworkPolicy selects the pods, so that only an answer proves something. */
  readonly isSelected: boolean;
  /** The addresses of each host's pod. */
  readonly running: ReadonlyMap<ProbeHost, PodAddresses>;
  readonly signal: AbortSignal;
}

/** The Service's port that leads to a pod on another host, or else to the host's own. */
function backendFor(
  host: ProbeHost,
  { nodes, running, service }: Scene,
): { readonly to: ProbeHost; readonly port: number; readonly nodePort: number } | undefined {
  const hosts = [...nodes.values()];
  const backends = (service.spec?.ports ?? []).flatMap(({ port = 0, nodePort = 0 }) => {
    const to = hosts[port - podPort];
    return to && running.has(to) ? [{ to, port, nodePort }] : [];
  });
  return backends.find(({ to }) => to !== host) ?? backends[0];
}

function podProbesOf(scene: Scene): readonly PodProbe[] {
  const { running, service, cluster } = scene;
  const ring = [...running.keys()];
  const range = parseCidr(cluster.network.serviceCidr);
  const { clusterIP = "", clusterIPs: clusterIps = [clusterIP] } = service.spec ?? {};
  return ring.flatMap((from) => {
    const next = nextIn(ring, from);
    const backend = backendFor(from, scene);
    const pods = next === from ? [] : (running.get(next) ?? []);
    const probes: readonly (PodProbe | undefined)[] = [
      ...pods.map((address) =>
        address === undefined
          ? undefined
          : ({ kind: "pod", from, to: next, address, port: podPort } as const),
      ),
      ...(scene.endsAt === undefined ? [] : largeProbesOf(from, running)),
      ...clusterIps.map((address) => backend && ({ kind: "service", from, ...backend, address } as const)),
      range && { kind: "dns", from, to: from, address: nthAddress(range, 10), port: 53 },
    ];
    return probes.filter((probe) => typeof probe === "object");
  });
}

/** A probe covers both directions, so each pair of nodes needs one. */
function largeProbesOf(from: ProbeHost, running: Scene["running"]): readonly PodProbe[] {
  const ring = [...running.keys()];
  // Size is the cause only if a small packet passes, which the next node is probed for anyway.
  const kindsFor = (to: ProbeHost): readonly PodProbe["kind"][] =>
    to === nextIn(ring, from) ? ["large"] : ["pod", "large"];
  const count = Math.min(largePeers, Math.floor(ring.length / 2));
  return Array.from({ length: count }, (_, index) => index + 1)
    .filter((steps) => steps * 2 < ring.length || ring.indexOf(from) < steps)
    .map((steps) => nextIn(ring, from, steps))
    .flatMap((to) =>
      (running.get(to) ?? []).flatMap((address) =>
        address === undefined ? [] : kindsFor(to).map((kind) => ({ kind, from, to, address, port: podPort })),
      ),
    );
}

async function probeFromPods(scene: Scene): Promise<readonly NetworkProblem[]> {
  const { cluster, client, signal, startMs } = scene;
  const start = performance.now();
  let startingMs = 0;
  const failures = await persist(podProbesOf(scene), {
    signal,
    endsAt: scene.endsAt,
    attempt: async (probes, seconds) => {
      const senders = [...new Set(probes.map(({ from }) => from))];
      const own = (host: ProbeHost): PodProbe[] => probes.filter(({ from }) => from === host);
      return (await onHosts(senders, signal, (host) => unanswered(host, own(host), seconds, scene))).flat();
    },
    retryForMs: async (left) => {
      if (scene.isSelected) return 0;
      if (await areSystemPodsStarting(scene)) startingMs = (performance.now() - start) / scaled(1);
      const awaitsService = firstCause(left) === "service";
      return (
        Math.min(startingMs, startMs) + (awaitsService ? Math.min(retryServiceForMs, startMs) : retryForMs)
      );
    },
  });
  if (failures.length === 0) return [];
  // CoreDNS's second replica may wait for a node for ever, which explains nothing.
  const scope = { labelSelector: systemPods, signal };
  const unready = (await areSystemPodsStarting(scene)) ? describePods(await unreadyPods(client, scope)) : [];
  const cause = firstCause(failures);
  return failures
    .filter(({ kind }) => kind === cause)
    .map((probe, index) => failedPodTraffic(probe, cluster.network, index === 0 ? unready : []));
}

/** Services and DNS need the pod network, and DNS needs Services. */
function firstCause(failures: readonly PodProbe[]): string | undefined {
  return ["pod", "large", "service", "dns"].find((each) => failures.some(({ kind }) => kind === each));
}

const systemPods = "k8s-app in (canal,kube-proxy,kube-dns)";

async function areSystemPodsStarting({ client, signal, nodes }: Scene): Promise<boolean> {
  const all = await new KubeApi(client, signal).list(Pod, { namespace: "kube-system", labels: systemPods });
  // A graceful shutdown leaves finished pods behind.
  const pods = all.filter((pod) => !hasEnded(pod));
  const dns = pods.filter(({ metadata }) => metadata.labels?.["k8s-app"] === "kube-dns");
  return dns.every(isUnready) || pods.some((pod) => isUnready(pod) && nodes.has(pod.spec?.nodeName ?? ""));
}

async function unanswered(
  host: ProbeHost,
  probes: readonly PodProbe[],
  seconds: number,
  { cluster, running, signal, warn }: Scene,
): Promise<readonly PodProbe[]> {
  const source = running.get(host)?.[0];
  const name = `kubernetes.default.svc.${cluster.network.dnsDomain}`;
  const requests = probes.map(({ kind, address, port }) => {
    const common = { source, address, port };
    return kind === "dns"
      ? { ...common, kind, name }
      : { ...common, kind: kind === "large" ? kind : ("tcp" as const) };
  });
  const replies = await sendFromPods(host.runner, requests, seconds, signal);
  if (replies.some(({ result }) => result === "unknown"))
    warn(host.name, notProbed("a probe could not be sent from the pod's network namespace"));
  return probes.filter((_, index) => hasFailed(replies[index]));
}

function hasFailed({ result, dns }: Reply = { result: "unknown" }): boolean {
  return result === "answered" ? dns?.addresses.length === 0 : result !== "unknown";
}

/**
 * NodePorts need not be open, so a connection that never gets to the node's forwarding rules proves nothing. One that
 * ends there shows that the node serves no NodePort or LoadBalancer Service whose pods are elsewhere.
 */
async function probeNodePorts(scene: Scene): Promise<readonly NetworkProblem[]> {
  const { running, signal, cluster } = scene;
  const ring = [...running.keys()];
  const probes = ring.flatMap((from): Probe[] => {
    const to = nextIn(ring, from);
    const backend = backendFor(to, scene);
    if (to === from || backend === undefined) return [];
    return [{ from, to, protocol: "tcp", port: backend.nodePort, targetPort: podPort }];
  });
  const dropped = await persist(probes, {
    signal,
    attempt: async (left, seconds) =>
      (await sendProbes(left, seconds, scene)).filter(({ fate }) => fate === "forward"),
    retryForMs: () => 0,
  });
  return dropped.map((probe) => blockedForwarding(probe, cluster.network));
}

import { randomBytes } from "node:crypto";
import { KeelsonError } from "../../../internal/errors.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import {
  Deployment,
  type Kind,
  namespacedKind,
  NetworkPolicy,
  Node,
  Pod,
  Service,
} from "../../../internal/kube/model/kinds.ts";
import { selects } from "../../../internal/kube/model/label-selector.ts";
import { partAt } from "../../../internal/kube/model/manifest-fields.ts";
import type { KubeObject } from "../../../internal/kube/model/object.ts";
import type { ContainerStatus } from "../../../internal/kube/model/types/pods.ts";
import { networkCheckLabel } from "../../../internal/kube/pods-to-evict.ts";
import { describePods, lastWarning, unreadyPods } from "../../../internal/kube/unready-pods.ts";
import { shorten } from "../../../internal/validation/shorten.ts";
import { scaled } from "../../../internal/waiting/timeout-scale.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { onHosts } from "./packets.ts";
import { nodeObstacle, podObstacle } from "./unknown.ts";

/** It always exists, and neither Pod Security nor the policies of apps apply to it. */
const namespace = "kube-system";
const Job = namespacedKind("batch/v1", "Job", "jobs");
const containerName = "check";

/** The port on which the check's pods accept connections. */
export const podPort = 5353;

/**
 * The pods of one check, and a Service in front of the first two. Each of those has its own port of the Service, so
 * every node has a port that leads to another node.
 */
export class CheckPods {
  readonly #client: KubeClient;
  readonly #signal: AbortSignal;
  readonly #name = `keelson-network-check-${randomBytes(4).toString("hex")}`;
  readonly #labels = { [networkCheckLabel]: this.#name };
  readonly #selector = `${networkCheckLabel}=${this.#name}`;

  constructor(client: KubeClient, signal: AbortSignal) {
    this.#client = client;
    this.#signal = signal;
  }

  /** Creates a pod on each node, and returns the Service. A request in progress is never aborted, so `delete` finds all. */
  async create(nodes: readonly string[], isDualStack: boolean): Promise<Service> {
    const api = new KubeApi(this.#client);
    // Every node has CoreDNS's image. Without a Corefile, it listens and has no other effect.
    const coreDns = await api.read(Deployment, { namespace, name: "coredns" });
    // Unlike a POST, an apply can be repeated if its response was lost.
    const apply = <T extends KubeObject>(kind: Kind<T>, body: Parameters<KubeApi["apply"]>[1]): Promise<T> =>
      api.apply(kind, body, { fieldManager: "keelson-network-check" });
    const image = coreDns.spec.template.spec?.containers?.[0]?.image ?? "";
    const own = { namespace, name: this.#name, labels: this.#labels };
    const owner = await apply(Job, { metadata: own, spec: expiringJob(image, nodes.length) });
    const ownerReferences = [
      { apiVersion: "batch/v1", kind: "Job", name: this.#name, uid: owner.metadata.uid ?? "" },
    ];
    const backends = ["first", "second"].slice(0, nodes.length);
    const ports = backends.map((name, index) => ({ name, port: podPort + index, targetPort: name }));
    const selector = { ...this.#labels, [backendLabel]: "true" };
    const service = await apply(Service, {
      metadata: { ...own, ownerReferences },
      spec: {
        type: "NodePort",
        selector,
        ports,
        publishNotReadyAddresses: true,
        ...(isDualStack && { ipFamilyPolicy: "RequireDualStack" }),
      },
    });
    const pods = nodes.map((name, index) => ({ name, index, backend: backends[index] }));
    await onHosts(pods, this.#signal, ({ name: nodeName, index, backend }) => {
      const labels = backend === undefined ? this.#labels : selector;
      return apply(Pod, {
        metadata: { namespace, name: `${this.#name}-${String(index)}`, labels, ownerReferences },
        spec: { ...podSpec(image, backend), nodeName },
      });
    });
    return service;
  }

  /** The names of the NetworkPolicies that select the pods. */
  async policies(): Promise<readonly string[]> {
    const all = await new KubeApi(this.#client, this.#signal).list(NetworkPolicy, { namespace });
    return all
      .filter((policy) => selects(partAt(policy, "spec", "podSelector"), this.#labels))
      .map(({ metadata }) => metadata.name);
  }

  /**
   * Waits until all pods run that can, and returns for each node its pod's addresses, or why it has none.
   *
   * @param patienceMs after this long, a pod counts as stuck if it has a warning or lags far behind the others
   * @throws KeelsonError KEELSON_TIMEOUT or KEELSON_NODE_NOT_READY with the reason why a pod does not start
   */
  addresses(
    deadlineMs: number,
    onWaiting: (why: string) => void,
    patienceMs = Infinity,
  ): Promise<ReadonlyMap<string, PodAddresses | StuckPod | string>> {
    const found = new Map<string, PodAddresses | string>();
    const start = performance.now();
    let progressAt = start;
    return waitFor({
      what: "the pods of the network check to start",
      deadlineMs,
      longestPauseMs: 250,
      signal: this.#signal,
      probe: async (signal) => {
        const api = new KubeApi(this.#client, signal);
        const mayGiveUp = performance.now() - start > patienceMs && performance.now() - progressAt > lagMs;
        const starting: Pod[] = [];
        for (const pod of await api.list(Pod, { namespace, labels: this.#selector })) {
          const node = pod.spec?.nodeName ?? "";
          // A node that has just failed may have been Ready when the check began.
          const outcome =
            outcomeOf(pod) ?? found.get(node) ?? (await obstacleOf(api, node, starting, mayGiveUp));
          if (outcome === undefined) starting.push(pod);
          else if (found.size < found.set(node, outcome).size) progressAt = performance.now();
        }
        if (starting.length === 0) return found;
        const stuck = mayGiveUp ? await stuckAmong(api, starting, found.size > 0) : [];
        return stuck.length === 0 ? undefined : new Map<string, StuckPod>(stuck);
      },
      diagnose: async (signal) =>
        describePods(await unreadyPods(this.#client, { labelSelector: this.#selector, signal })).join("; "),
      onWaiting,
    });
  }

  /** Deletes all objects, even if the run was cancelled. A failure is a warning, because they expire by themselves. */
  async delete(warn: (message: string) => void): Promise<void> {
    const api = new KubeApi(this.#client);
    const own = { namespace, name: this.#name };
    try {
      await Promise.all([
        api.deleteAll(Pod, { namespace, labels: this.#selector, gracePeriodSeconds: 0 }),
        api.delete(Service, own),
      ]);
      // The Job's deadline removes the others, so it goes last.
      await api.delete(Job, own, { propagationPolicy: "Background" });
    } catch (error) {
      if (!KeelsonError.is(error)) throw error;
      warn(
        `the network check's pods stay until Job "${this.#name}" expires in a few minutes: ${error.message}`,
      );
    }
  }
}

/** A pod's primary address, and its IPv6 address in a dual-stack cluster. */
export type PodAddresses = readonly [primary: string, ipv6: string | undefined];

/** A pod that its node has accepted, and does not start. */
export interface StuckPod {
  readonly why: string;
}

/** On a busy cluster, the pods start one after the other. */
const lagMs = 5000;

/** While the check waits for one pod anyway, it reads no further Nodes. */
async function obstacleOf(
  api: KubeApi,
  node: string,
  starting: readonly Pod[],
  mayGiveUp: boolean,
): Promise<string | undefined> {
  return starting.length === 0 || mayGiveUp ? nodeObstacle(await api.get(Node, node), true) : undefined;
}

/** Without a warning, and without another pod to compare with, the cluster may only be slow. */
async function stuckAmong(
  api: KubeApi,
  pods: readonly Pod[],
  isLagging: boolean,
): Promise<readonly (readonly [node: string, StuckPod])[]> {
  const found = pods.map(async ({ metadata, spec }) => {
    const warning = await lastWarning(api, { "involvedObject.name": metadata.name }, namespace);
    const why = warning ?? (isLagging ? "it reports no error, and the pods on other nodes have started" : "");
    return why === "" ? [] : [[spec?.nodeName ?? "", { why: shorten(why, 500) }] as const];
  });
  return (await Promise.all(found)).flat();
}

/** A running pod's addresses, or why it cannot run. Undefined while it starts. */
function outcomeOf(pod: Pod): PodAddresses | string | undefined {
  const obstacle = podObstacle(pod);
  if (obstacle !== undefined) return obstacle;
  assertNotFailed(pod);
  const { phase, podIP, podIPs = [] } = pod.status ?? {};
  // The phase is also Running while the kubelet waits to restart the container.
  const isDown = stoppedContainer(pod) !== undefined;
  return phase === "Running" && podIP && !isDown ? [podIP, podIPs[1]?.ip] : undefined;
}

const backendLabel = `${networkCheckLabel}-backend`;

/** A Job that runs nothing and deletes itself at its deadline. Kubernetes then deletes what a killed run has left. */
function expiringJob(image: string, nodes: number): object {
  return {
    parallelism: 0,
    activeDeadlineSeconds: Math.ceil(scaled(420 + 2 * nodes)),
    ttlSecondsAfterFinished: 0,
    template: { spec: podSpec(image, undefined) },
  };
}

/** It requests nothing and has no priority, so it fits on a full node and never preempts a pod. */
function podSpec(image: string, portName: string | undefined): object {
  return {
    // A healthy node can fail to start a container, as when runc cannot freeze a cgroup v1 under load.
    restartPolicy: "OnFailure",
    terminationGracePeriodSeconds: 0,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    tolerations: [{ operator: "Exists" }],
    containers: [
      {
        name: containerName,
        image,
        imagePullPolicy: "IfNotPresent",
        args: [`-dns.port=${String(podPort)}`],
        ports: [{ containerPort: podPort, ...(portName && { name: portName }) }],
        securityContext: {
          runAsNonRoot: true,
          runAsUser: 65532,
          allowPrivilegeEscalation: false,
          // The official binary has this file capability, and does not start without it.
          capabilities: { add: ["NET_BIND_SERVICE"], drop: ["ALL"] },
          readOnlyRootFilesystem: true,
          seccompProfile: { type: "RuntimeDefault" },
        },
      },
    ],
  };
}

/** The check's own container, unless it runs. A webhook may have added others. */
function stoppedContainer({ status }: Pod): ContainerStatus | undefined {
  return status?.containerStatuses?.find(({ name, state }) => name === containerName && !state?.running);
}

/** Why the container's last attempt failed, from the third one on. */
function repeatedFailure({ restartCount = 0, state = {}, lastState }: ContainerStatus): string | undefined {
  const awaitsRestart = ["RunContainerError", "CrashLoopBackOff"].includes(state.waiting?.reason ?? "");
  const exit = (awaitsRestart ? lastState : state)?.terminated;
  if (restartCount < 2 || exit === undefined) return undefined;
  return exit.message ?? `its container exited with code ${String(exit.exitCode)}`;
}

function assertNotFailed(pod: Pod): void {
  const container = stoppedContainer(pod);
  const why = container && repeatedFailure(container);
  if (why === undefined) return;
  const node = pod.spec?.nodeName ?? "";
  throw new KeelsonError("KEELSON_NODE_NOT_READY", `Cannot start a pod on node "${node}": ${why}`, {
    fix: `Run \`kubectl describe node ${node}\`, and check the kubelet's log with \`keelson logs\``,
  });
}

import { KubeApi } from "../../../internal/kube/api.ts";
import type { KubeClient } from "../../../internal/kube/client.ts";
import { parallel } from "../../../internal/waiting/parallel.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { type ApiObjects, readKubelet, readObjects } from "./api.ts";
import { type Host, readHost } from "./host.ts";
import type { KubeletConfiguration } from "./objects.ts";
import type { ControlPlanePods } from "./pods.ts";
import { attempt, type Reading } from "./reading.ts";
import { controlPlaneLabel } from "../../../internal/names/platform-constants.ts";

/** A cluster to check, and the ways to reach it. */
export interface Target {
  readonly name: string;
  /** @default - unknown; only the checks of hosts need it */
  readonly kubernetes?: string;
  /** @default 1 */
  readonly timeoutScale?: number | undefined;
  /** Empty if keelson does not manage the cluster's hosts. */
  readonly hosts: readonly TargetHost[];
  readonly connect: () => Promise<KubeClient>;
  /** Reads a hosted control plane on its host cluster. @default - the control plane is not hosted */
  readonly readPods?: (signal: AbortSignal) => Promise<ControlPlanePods>;
}

interface TargetHost {
  readonly name: string;
  readonly nodeName: string;
  readonly role: "controlPlane" | "worker";
  readonly runner: () => Runner;
}

/** Everything that the controls are evaluated on. */
export interface Evidence extends Pick<Target, "name" | "kubernetes"> {
  readonly nodes: readonly NodeEvidence[];
  readonly objects: ApiObjects;
  /** @default - the control plane is not hosted */
  readonly pods?: Reading<ControlPlanePods>;
}

export interface NodeEvidence {
  /** The host's name in the program, or else the Node's. */
  readonly name: string;
  readonly nodeName: string;
  readonly role: TargetHost["role"];
  /** Undefined if keelson does not manage the host. */
  readonly host: Reading<Host> | undefined;
  readonly kubelet: Reading<KubeletConfiguration>;
}

/** Reads a cluster's hosts and API without changing them. What cannot be read is recorded with the reason. */
export async function gatherEvidence(target: Target, signal: AbortSignal): Promise<Evidence> {
  const options = { what: "read the hosts", where: ({ name }: TargetHost) => name, limit: 16, signal };
  const [hosts, { objects, nodes }] = await Promise.all([
    parallel(target.hosts, options, ({ runner }) => attempt(signal, () => readHost(runner(), signal))),
    readApi(target, signal),
  ]);
  const { name, kubernetes, readPods } = target;
  return {
    name,
    ...(kubernetes !== undefined && { kubernetes }),
    ...(readPods && { pods: await attempt(signal, () => readPods(signal)) }),
    objects,
    nodes: nodes.map((node, index) => ({ ...node, host: hosts[index] })),
  };
}

/** The nodes are the target's hosts in their order, and then any other Nodes of the cluster. */
async function readApi(
  { connect, hosts }: Target,
  signal: AbortSignal,
): Promise<{ readonly objects: ApiObjects; readonly nodes: readonly Omit<NodeEvidence, "host">[] }> {
  let opened: KubeClient | undefined;
  try {
    // One request comes first, so that an API server that is down is waited for only once.
    const client = await attempt(signal, async () => {
      opened = await connect();
      await new KubeApi(opened, signal).version();
      return opened;
    });
    const objects = await readObjects(client, signal);
    const others = ("value" in objects.nodes ? objects.nodes.value : [])
      .filter(({ metadata }) => !hosts.some(({ nodeName }) => nodeName === metadata.name))
      .map(({ metadata: { name, labels = {} } }) => {
        const role = controlPlaneLabel in labels ? "controlPlane" : "worker";
        return { name, nodeName: name, role } as const;
      });
    const options = { what: "read the kubelets", where: ({ name }: { name: string }) => name, signal };
    const nodes = await parallel([...hosts, ...others], options, async ({ name, nodeName, role }) => ({
      name,
      nodeName,
      role,
      kubelet:
        "problem" in client
          ? client
          : await attempt(signal, () => readKubelet(client.value, nodeName, signal)),
    }));
    return { objects, nodes };
  } finally {
    opened?.close();
  }
}

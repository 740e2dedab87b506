import {
  type ClusterAccess,
  inspectHosts,
  openClient,
  type Operation,
  pendingClusterServices,
  pendingControlPlane,
  type PendingWork,
} from "../../bootstrap/index.ts";
import { KubeApi } from "../../internal/kube/api.ts";
import { Node } from "../../internal/kube/model/kinds.ts";
import { accessTo } from "../stack/access.ts";
import { KeelsonError, type Problem, ProblemsError } from "../../internal/errors.ts";
import type { KubeClient } from "../../internal/kube/client.ts";
import { badConditions, diagnoseNode } from "../../internal/kube/node-diagnosis.ts";
import { describePods, unreadyPods } from "../../internal/kube/unready-pods.ts";
import type { StackCluster } from "../stack/clusters.ts";
import { checkComponents } from "./components.ts";
import { checkPacketFlow } from "./network.ts";
import { checkIssuers } from "./oidc.ts";
import { checkMaintenance, checkReboots } from "./reboots.ts";
import { recordedBundles } from "./recorded-bundles.ts";
import { checkRenewals } from "./renewals.ts";
import { checkVolumes } from "./volumes.ts";
import { problemOfWarning } from "./warnings.ts";

/** Finds a cluster's problems, including drift that `pulumi up` would correct. Leaves the cluster as it was. */
export async function checkCluster(given: Operation, known: StackCluster): Promise<readonly Problem[]> {
  const { cluster, kubeconfig, hosts } = known;
  const warnings: Problem[] = [];
  const operation: Operation = {
    ...given,
    preview: true,
    bundle: recordedBundles(known, { signal: given.signal }),
    onWarning: (warning) => void warnings.push(problemOfWarning(warning)),
  };
  const [found, failing, reboots, renewals] = await Promise.all([
    problemsOf(cluster.name, () => checkHosts(operation, known)),
    problemsOf(cluster.name, () =>
      cluster.hosted ? checkHostedPods(operation, known) : checkComponents(operation, hosts),
    ),
    problemsOf(cluster.name, () => checkReboots(operation, cluster.name, [...hosts, ...known.workers])),
    problemsOf(cluster.name, () => checkRenewals(operation, [...hosts, ...known.workers])),
  ]);
  found.push(...failing, ...reboots, ...renewals);
  if (kubeconfig === undefined) {
    const message = "the cluster has not been created yet";
    return [
      ...found,
      { code: "KEELSON_API_UNAVAILABLE", where: cluster.name, message, fix: "Run `pulumi up`" },
    ];
  }
  const access = accessTo({ cluster, hosts }, kubeconfig);
  found.push(...(await problemsOf(cluster.name, () => checkThroughApi(operation, known, access))));
  if (failing.length === 0)
    found.push(...(await problemsOf(cluster.name, () => checkPacketFlow(operation, known, access, found))));
  // While a host, a component or the API server is down, drift would only distract from that.
  const isDown = failing.length > 0 || found.some(({ code }) => unreachableCodes.has(code));
  if (!isDown) found.push(...(await problemsOf(cluster.name, () => checkDrift(operation, known, access))));
  return [...found, ...warnings];
}

const unreachableCodes: ReadonlySet<string> = new Set([
  "KEELSON_HOST_UNREACHABLE",
  "KEELSON_API_UNAVAILABLE",
]);

/** Runs a check, and turns its failure into problems too. */
async function problemsOf(where: string, check: () => Promise<readonly Problem[]>): Promise<Problem[]> {
  try {
    return [...(await check())];
  } catch (error) {
    if (!KeelsonError.is(error) || error.code === "KEELSON_ABORTED") throw error;
    if (error instanceof ProblemsError) return [...error.problems];
    return [{ code: error.code, where, message: error.message, fix: error.fix }];
  }
}

async function checkHosts(
  operation: Operation,
  { cluster, identity: { clusterId, ca }, hosts, workers }: StackCluster,
): Promise<readonly Problem[]> {
  const identity = { clusterId, caCertificate: ca.certificate };
  const facts = await inspectHosts(operation, {
    cluster,
    identity,
    hosts: [...hosts, ...workers],
    known: {},
  });
  // The Node of a wiped host stays Ready for almost a minute, so the API alone would not show this.
  const wiped = workers.filter(({ name }) => facts[name] !== undefined && facts[name].owner === undefined);
  return wiped.map(({ name: where }) => {
    const message = "the host is not part of the cluster: it was reset or reinstalled, or has not joined yet";
    return { code: "KEELSON_DRIFT", where, message, fix: "Run `pulumi up`" };
  });
}

async function checkThroughApi(
  operation: Operation,
  { cluster, hosts, workers }: StackCluster,
  access: ClusterAccess,
): Promise<readonly Problem[]> {
  const client = await openClient(operation, access);
  try {
    const found = await Promise.all(
      [...hosts, ...workers].map(async ({ name, nodeName }): Promise<readonly Problem[]> => {
        const message = await nodeProblem(client, nodeName, operation.signal);
        const fix = `Check the kubelet and containerd logs with \`keelson logs ${name}\``;
        return message === undefined ? [] : [{ code: "KEELSON_NODE_NOT_READY", where: name, message, fix }];
      }),
    );
    const { signal } = operation;
    return [
      ...found.flat(),
      ...(await checkMaintenance(client, cluster.name, signal)),
      ...(await checkVolumes(client, signal)),
      ...(await checkIssuers(client, cluster, signal)),
    ];
  } finally {
    client.close();
  }
}

async function checkDrift(
  operation: Operation,
  known: StackCluster,
  access: ClusterAccess,
): Promise<readonly Problem[]> {
  const { cluster } = known;
  const pending = await Promise.all([
    pendingOfControlPlane(operation, known),
    pendingClusterServices(operation, { cluster, access }),
  ]);
  const steps = pending
    .flatMap((intents) => intents ?? [])
    .map(({ host: where, what }): Problem => {
      const message = `differs from the program; the next update would ${what}`;
      return { code: "KEELSON_DRIFT", where, message, fix: "Run `pulumi up`" };
    });
  const [, ofAddOns = []] = pending;
  return ofAddOns.length === 0
    ? steps
    : [...(await checkSystemPods(operation, cluster.name, access)), ...steps];
}

async function pendingOfControlPlane(
  operation: Operation,
  { cluster, identity, hosts, hosting }: StackCluster,
): Promise<PendingWork> {
  const request = { cluster, identity, hosts, exists: true };
  const { hosted } = cluster;
  if (hosted === undefined || hosting === undefined) return pendingControlPlane(operation, request);
  const { pendingHostedControlPlane } = await import("../../bootstrap/hosted/index.ts");
  return pendingHostedControlPlane(operation, { ...request, ...hosting, cluster: { ...cluster, hosted } });
}

/** The pods of a hosted control plane, as the host cluster sees them. */
async function checkHostedPods(
  operation: Operation,
  { cluster, hosting }: StackCluster,
): Promise<readonly Problem[]> {
  if (cluster.hosted === undefined || hosting === undefined) return [];
  const { on, namespace } = cluster.hosted;
  const client = await openClient(operation, hosting.on.access);
  try {
    const fix = `Read the pod's log on cluster "${on}" with \`kubectl logs --namespace ${namespace} POD\``;
    const pods = describePods(await unreadyPods(client, { namespace, signal: operation.signal }));
    return pods.map((message) => ({ code: "KEELSON_NODE_NOT_READY", where: cluster.name, message, fix }));
  } finally {
    client.close();
  }
}

async function checkSystemPods(
  operation: Operation,
  where: string,
  access: ClusterAccess,
): Promise<readonly Problem[]> {
  const client = await openClient(operation, access);
  try {
    const fix = "If the program overrides this pod's image, correct the cluster's `images` property";
    const pods = describePods(await unreadyPods(client, { signal: operation.signal }));
    return pods.map((message) => ({ code: "KEELSON_NODE_NOT_READY", where, message, fix }));
  } finally {
    client.close();
  }
}

async function nodeProblem(
  client: KubeClient,
  name: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const node = await new KubeApi(client, signal).get(Node, name);
  if (node === undefined || badConditions(node).length > 0)
    return `the node is unhealthy: ${await diagnoseNode(client, name, signal)}`;
  return node.spec?.unschedulable === true
    ? "the node is cordoned, so no new pods are scheduled on it"
    : undefined;
}

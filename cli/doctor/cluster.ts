import {
  type ClusterAccess,
  openClient,
  openOperation,
  type Operation,
  type ReachableHost,
} from "../../bootstrap/index.ts";
import { type KubeClient, kubeClient } from "../../internal/kube/client.ts";
import { describePods, unreadyPods } from "../../internal/kube/unready-pods.ts";
import type { RunnerPool } from "../../internal/ssh/runner.ts";
import { accessTo } from "../stack/access.ts";
import type { StackCluster } from "../stack/clusters.ts";
import type { OtherCluster } from "../stack/other-clusters.ts";
import { checkThroughApi, connect } from "./api.ts";
import { checkOtherApps } from "./apps.ts";
import type { Checks } from "./checks.ts";
import { checkDrift } from "./drift.ts";
import type { Finding } from "./finding.ts";
import { checkFacts, checkHost, logIn } from "./hosts.ts";
import { checkPacketFlow } from "./network.ts";
import { checkIssuers } from "./oidc.ts";
import { checkMaintenance } from "./reboots.ts";
import { recordedBundles } from "./recorded-bundles.ts";
import type { RecordedApp } from "./recorded.ts";
import { problemOfWarning } from "./warnings.ts";

/** The checks send many small requests at once, and a connection costs more than several of them. */
const maxWaiting = 8;

/** Checks a managed or an existing cluster. It may be shared, so only the stack's own apps count. */
export async function checkOtherCluster(
  checks: Checks,
  cluster: OtherCluster | undefined,
  apps: readonly RecordedApp[],
): Promise<void> {
  const client = await connect(checks, async () => {
    const kubeconfig = await cluster?.readKubeconfig(checks.signal);
    return kubeconfig === undefined ? undefined : kubeClient({ kubeconfig, maxWaiting, env: process.env });
  });
  checks.skip("hosts and network", "keelson does not manage this cluster's hosts");
  try {
    if (client) await checkThroughApi(checks, client, apps);
  } finally {
    client?.close();
  }
}

/** Checks a cluster whose hosts keelson manages. Each check starts as soon as what it needs has responded. */
export async function checkOwnCluster(
  checks: Checks,
  pool: RunnerPool,
  known: StackCluster,
  apps: readonly RecordedApp[],
): Promise<void> {
  const { name, signal } = checks;
  const hosts = [...known.hosts, ...known.workers];
  const operation = openOperation({
    pool,
    signal,
    preview: true,
    bundle: recordedBundles(known, { signal }),
    onWarning: (warning) => {
      // `checkFacts` reports a failed preflight check with its own code.
      if (warning.kind !== "preflight") checks.findings.push(problemOfWarning(warning, hosts));
    },
    onSilence: (why, destination) => {
      checks.giveUp(destination ?? "drift", why);
    },
  });
  const access = known.kubeconfig === undefined ? undefined : accessTo(known, known.kubeconfig);
  if (access === undefined) checks.findings.push({ ...notCreated, where: name });
  const context = { checks, operation, known };
  const connecting = connect(
    checks,
    async () => access && (await openClient(operation, access, { maxWaiting })),
  );
  const { loggingIn, checkingHosts } = checkHosts(context, hosts);
  await Promise.all([
    connecting.then((client) => client && checkObjects(context, client, apps)),
    checkingHosts.then(async () => {
      const reachable = await loggingIn;
      await checks.run("disks and host settings", "host", () => checkFacts(operation, known, reachable));
    }),
    Promise.all([connecting, loggingIn]).then(([client, reachable]) =>
      checkNetworkAndDrift(context, client && access, reachable, checkingHosts),
    ),
  ]);
}

const notCreated = {
  code: "KEELSON_API_UNAVAILABLE",
  kind: "api",
  message: "the cluster has not been created yet",
  fix: "Run `pulumi up`",
  run: ["up"],
} as const;

interface Context {
  readonly checks: Checks;
  readonly operation: Operation;
  readonly known: StackCluster;
}

/** `loggingIn` resolves with the hosts that accept a login, and `checkingHosts` with whether the control plane is healthy. */
function checkHosts(
  { checks, operation, known }: Context,
  hosts: readonly ReachableHost[],
): { loggingIn: Promise<readonly ReachableHost[]>; checkingHosts: Promise<boolean> } {
  const logins = hosts.map((host) => logIn(checks, operation, host));
  const running = hosts.map(async (host, index) => {
    const runner = await logins[index];
    if (runner) await checkHost(checks, host, runner);
  });
  const hosted = checks.run("the control plane", "control-plane", () => checkHostedPods(operation, known));
  const isHealthy = (): boolean => !checks.findings.some(({ kind }) => kind === "control-plane");
  return {
    loggingIn: Promise.all(logins).then((runners) => hosts.filter((_, index) => runners[index])),
    checkingHosts: Promise.all([hosted, ...running]).then(isHealthy),
  };
}

async function checkObjects(
  { checks, known }: Context,
  client: KubeClient,
  apps: readonly RecordedApp[],
): Promise<void> {
  const { name, signal } = checks;
  try {
    await Promise.all([
      checkThroughApi(checks, client, apps, [...known.hosts, ...known.workers]),
      checks.run("the apps of other stacks", "app", () => checkOtherApps({ name, client }, apps, signal)),
      checks.run("unfinished maintenance", "maintenance", () => checkMaintenance(client, name, signal)),
      checks.run("OIDC issuers", "warning", () => checkIssuers(client, known.cluster, signal)),
    ]);
  } finally {
    client.close();
  }
}

/** @param access undefined if the API server does not respond */
async function checkNetworkAndDrift(
  { checks, operation, known }: Context,
  access: ClusterAccess | undefined,
  reachable: readonly ReachableHost[],
  isHealthy: Promise<boolean>,
): Promise<void> {
  const controlPlane = known.hosts.filter((host) => reachable.includes(host));
  // The network check takes the longest, because its pods must start. So it does not wait for the other checks.
  const network =
    access &&
    checks.run("network", "network", () => {
      const request = { cluster: known.cluster, access: { ...access, controlPlane }, hosts: reachable };
      return checkPacketFlow(checks, operation, request, isHealthy);
    });
  const drift = isHealthy.then(async (isUp) => {
    if (access === undefined || !isUp) checks.skip("network and drift", "they need a healthy control plane");
    else if (reachable.length < known.hosts.length + known.workers.length)
      checks.skip("drift", "it needs every host");
    else await checks.run("drift", "pending", () => checkDrift(operation, known, access));
  });
  await Promise.all([network, drift]);
}

/** The pods of a hosted control plane, as the host cluster sees them. */
async function checkHostedPods(
  operation: Operation,
  { cluster, hosting }: StackCluster,
): Promise<readonly Finding[]> {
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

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
import type { Checks } from "./checks.ts";
import { checkControlPlaneDrift, checkServicesDrift, checkWorkerDrift } from "./drift.ts";
import type { Finding } from "./finding.ts";
import { checkFacts, checkHost } from "./hosts.ts";
import { Logins } from "./logins.ts";
import { checkPacketFlow } from "./network.ts";
import { checkIssuers } from "./oidc.ts";
import { checkMaintenance } from "./reboots.ts";
import { recordedBundles } from "./recorded-bundles.ts";
import type { RecordedApp } from "./recorded.ts";
import type { VisitedHost } from "./volumes.ts";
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
  { pool, bundle }: { readonly pool: RunnerPool; readonly bundle?: Operation["bundle"] },
  known: StackCluster,
  apps: readonly RecordedApp[],
): Promise<void> {
  const { name, signal } = checks;
  const hosts = [...known.hosts, ...known.workers];
  const logins = new Logins(pool, checks);
  const operation = openOperation({
    pool: logins,
    signal,
    preview: true,
    bundle: bundle ?? recordedBundles(known, { signal }),
    onWarning: (warning) => {
      // `checkFacts` and `checkVolumes` report these with their own codes.
      if (warning.kind !== "preflight" && warning.kind !== "volume")
        checks.findings.push(problemOfWarning(warning, hosts));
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
  const visits = hosts.map((host) => visit(context, logins, host));
  const isHealthy = isControlPlaneHealthy(context, visits);
  const answering = connecting.then((client) => client && access);
  await Promise.all([
    connecting.then((client) => client && checkObjects(context, client, apps, visits)),
    Promise.all(visits.map(({ checked }) => checked)).then(async () => {
      const reachable = await reachableAmong(visits);
      await checks.run("disks and host settings", "host", () =>
        checkFacts(checks, operation, known, reachable),
      );
    }),
    answering.then(async (open) => checkNetwork(context, open, await reachableAmong(visits), isHealthy)),
    access && answering.then((open) => checkPlans(context, open, visits, isHealthy)),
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

/** The checks that need only one host. */
interface Visit extends VisitedHost {
  readonly checked: Promise<void>;
}

function visit({ checks, known }: Context, logins: Logins, host: ReachableHost): Visit {
  const login = logins.logIn(host);
  return {
    host,
    login,
    checked: login.then((runner) => runner && checkHost(checks, host, runner, known)),
  };
}

async function reachableAmong(visits: readonly Visit[]): Promise<readonly ReachableHost[]> {
  const runners = await Promise.all(visits.map(({ login }) => login));
  return visits.filter((_, index) => runners[index]).map(({ host }) => host);
}

async function isControlPlaneHealthy(
  { checks, operation, known }: Context,
  visits: readonly Visit[],
): Promise<boolean> {
  await Promise.all([
    checks.run("the control plane", "control-plane", () => checkHostedPods(operation, known)),
    ...visits.filter(({ host }) => host.role === "controlPlane").map(({ checked }) => checked),
  ]);
  return !checks.findings.some(({ kind }) => kind === "control-plane");
}

async function checkObjects(
  { checks, known }: Context,
  client: KubeClient,
  apps: readonly RecordedApp[],
  visits: readonly Visit[],
): Promise<void> {
  const { name, signal } = checks;
  try {
    await Promise.all([
      checkThroughApi(checks, client, apps, { network: known.cluster.network, hosts: visits }),
      checks.run("unfinished maintenance", "maintenance", () => checkMaintenance(client, name, signal)),
      checks.run("OIDC issuers", "warning", () => checkIssuers(client, known.cluster, signal)),
    ]);
  } finally {
    client.close();
  }
}

/** @param access undefined if the API server does not respond */
async function checkNetwork(
  { checks, operation, known }: Context,
  access: ClusterAccess | undefined,
  reachable: readonly ReachableHost[],
  isHealthy: Promise<boolean>,
): Promise<void> {
  const controlPlane = known.hosts.filter((host) => reachable.includes(host));
  // The network check takes the longest, because its pods must start. So it does not wait for the other checks.
  if (access !== undefined) {
    const request = { cluster: known.cluster, access: { ...access, controlPlane }, hosts: reachable };
    await checks.run("network", "network", () => checkPacketFlow(checks, operation, request, isHealthy));
  }
  if (access === undefined || !(await isHealthy)) checks.skip("network", "it needs a healthy control plane");
}

/** A worker's plan waits for no other host. */
async function checkPlans(
  context: Context,
  access: ClusterAccess | undefined,
  visits: readonly Visit[],
  isHealthy: Promise<boolean>,
): Promise<void> {
  const planning = { ...context, access };
  if (access === undefined) context.checks.skip("the system services", "they need the API server");
  await Promise.all([
    isHealthy.then((isUp) => checkControlPlaneDrift(planning, isUp)),
    access && checkServicesDrift(planning, access),
    ...visits
      .filter(({ host }) => host.role === "worker")
      .map(async ({ host, login }) => (await login) && checkWorkerDrift(planning, host)),
  ]);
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

import type { ClusterAccess } from "../../../bootstrap/core/host/operation.ts";
import type { RemovalRequest } from "../../../bootstrap/nodes/workers/remove-worker.ts";
import type { HostFacts } from "../../../clusters/facts.ts";
import { type Problem, ProblemsError } from "../../../internal/errors.ts";
import { withClusterLease } from "./cluster-lease.ts";
import { accessBeforeUpdate } from "./replaced-hosts.ts";
import { clusterAccessOf, type HostRecord, clusterOrPlaceholder, toReachableHost } from "../hosts/hosts.ts";
import { ownsMachine } from "../hosts/machine-owner.ts";
import type { Call } from "../core/resource.ts";
import type { ClusterHostsInputs, WorkerRemoval } from "./cluster-hosts-inputs.ts";

/** The inputs of a WorkerNode that its removal depends on. */
interface StoredWorker extends WorkerRemoval {
  readonly name: string;
  readonly host: HostRecord[string];
}

/**
 * Previews the removal of the workers that this run deletes. Pulumi does not call the provider for a deletion in a
 * preview, so only ClusterHosts sees that they are removed.
 *
 * @throws ProblemsError that lists their local volumes and the pods that block their drains
 */
export async function previewWorkerRemovals(
  call: Call,
  { hosts, identity, joining = [] }: ClusterHostsInputs,
  before: ClusterHostsInputs,
): Promise<void> {
  const { hosts: former, leaving } = withJoinedWorkers(call, before, [...Object.keys(hosts), ...joining]);
  const removed = Object.entries(former).filter(
    ([name, { role, nodeAddress }]) =>
      role === "worker" && !(name in hosts) && !joining.includes(name) && !isAddressInUse(hosts, nodeAddress),
  );
  const access =
    removed.length === 0
      ? undefined
      : await createAdminAccess(call, { ...before, ...(identity && { identity }) });
  if (access === undefined) return;
  const { clusterId = "", caCertificate = "" } = before;
  const problems: Problem[] = [];
  for (const [name, host] of removed) {
    const { drain } = leaving[name] ?? {};
    const request = {
      cluster: clusterOrPlaceholder(before.cluster),
      clusterId,
      caCertificate,
      access,
      host: toReachableHost(name, host),
      deletesMachine: ownsMachine(host),
      ...(drain && { drain }),
    };
    problems.push(...(await previewWorkerRemoval(call, request)));
  }
  const names = removed.map(([name]) => `"${name}"`).join(", ");
  if (problems.length > 0)
    throw new ProblemsError(`remove ${names} from cluster "${before.cluster.name}"`, problems);
}

/** The hosts of the last run, with those of its `joining` that have a WorkerNode by now and are no longer declared. */
function withJoinedWorkers(
  call: Call,
  { cluster, hosts, leaving, joining = [] }: ClusterHostsInputs,
  declared: readonly string[],
): Required<Pick<ClusterHostsInputs, "hosts" | "leaving">> {
  const joined = joining
    .filter((name) => !declared.includes(name))
    .flatMap((name) => {
      const worker = call.stored
        .ofType<StoredWorker>("keelson:index:WorkerNode")
        .find((each) => each.name === `${cluster.name}-${name}`);
      // Deleting the WorkerNode runs the same checks before it changes anything.
      if (worker && worker.inputs === undefined)
        call.warn(
          `This run has not read worker "${name}", so its volumes and pods are checked only when it is removed`,
        );
      return worker?.inputs ?? [];
    });
  return {
    hosts: { ...hosts, ...Object.fromEntries(joined.map(({ name, host }) => [name, host])) },
    leaving: { ...leaving, ...Object.fromEntries(joined.map((worker) => [worker.name, worker])) },
  };
}

/**
 * Fails if pods would block an upgrade's drains, or a kubelet is too old. Only ClusterHosts knows the drain policies of all nodes, and it runs
 * first.
 */
export async function checkUpgradeDrains(
  call: Call,
  inputs: ClusterHostsInputs,
  facts: Readonly<Record<string, HostFacts>>,
): Promise<void> {
  const access = await createAdminAccess(call, inputs);
  if (access === undefined) return;
  const policies = Object.fromEntries(
    Object.entries(inputs.hosts).map(([name, { nodeName }]) => [
      nodeName,
      inputs.leaving?.[name]?.drain ?? {},
    ]),
  );
  const kubelets = Object.entries(inputs.hosts).flatMap(([name, { nodeName }]) => {
    const version = facts[name]?.owner?.kubernetes;
    return version === undefined ? [] : [[nodeName, version] as const];
  });
  await call.backend.bootstrap.checkDrains(call.operation, {
    cluster: clusterOrPlaceholder(inputs.cluster),
    access,
    policies,
    kubelets: Object.fromEntries(kubelets),
    updatesApps: true,
  });
}

/**
 * Acquires the Lease of a cluster whose hosts are being reset. Without access to its API, only the hosts' own locks
 * apply.
 */
export async function withLeaseForDeletion(call: Call, inputs: ClusterHostsInputs): Promise<Call> {
  const access = await createAdminAccess(call, inputs);
  const { cluster, clusterId = "" } = inputs;
  return access === undefined ? call : withClusterLease(call, { name: cluster.name, clusterId, access });
}

async function previewWorkerRemoval(
  { backend, operation, warn }: Call,
  request: RemovalRequest,
): Promise<readonly Problem[]> {
  try {
    for (const line of await backend.bootstrap.removeWorker(operation, request)) warn(line);
    return [];
  } catch (error) {
    if (error instanceof ProblemsError) return error.problems;
    throw error;
  }
}

/** A worker that is now declared under another name is not removed. */
function isAddressInUse(hosts: HostRecord, address: string): boolean {
  return Object.values(hosts).some(({ nodeAddress }) => nodeAddress === address);
}

/** Undefined for the state of an older keelson, which has no identity among these inputs. */
export async function createAdminAccess(
  call: Call,
  { cluster, clusterId, hosts, identity, restored }: ClusterHostsInputs,
): Promise<ClusterAccess | undefined> {
  if (identity === undefined) return undefined;
  const known = clusterOrPlaceholder(cluster);
  const { kubeconfig } = await call.backend.mintKubeconfig(identity, known);
  const controlPlaneHosts = Object.entries(hosts).filter(([, { role }]) => role === "controlPlane");
  const access = clusterAccessOf(known, kubeconfig, Object.fromEntries(controlPlaneHosts));
  // Before a restore, a removed host is considered lost.
  return restored === undefined ? accessBeforeUpdate(call, clusterId, access) : access;
}

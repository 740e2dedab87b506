import type { ClusterAccess } from "../../bootstrap/host/operation.ts";
import type { RemovalRequest } from "../../bootstrap/workers/remove-worker.ts";
import { type Problem, ProblemsError } from "../../errors.ts";
import type { DrainPolicy } from "../../kube/drain-blockers.ts";
import { holding } from "./holding.ts";
import { accessOf, type HostRecord, knownCluster, toReachable } from "./hosts.ts";
import { ownsMachine } from "./machine-owner.ts";
import type { Call } from "./resource.ts";
import type { ClusterHostsInputs } from "./resources/cluster-hosts.ts";

/** How a worker leaves. */
export interface Leaving {
  readonly drain?: DrainPolicy;
}

/**
 * Lists what happens to the workers that this run takes away. The engine asks nobody about a resource that it would
 * delete: the record of hosts is the one place that sees them go.
 *
 * @throws ProblemsError with the local volumes and blocked pods of all of them
 */
export async function previewLeavers(
  call: Call,
  { hosts, identity }: ClusterHostsInputs,
  before: ClusterHostsInputs,
): Promise<void> {
  const gone = Object.entries(before.hosts).filter(
    ([name, { role, nodeAddress }]) => role === "worker" && !(name in hosts) && !isHeld(hosts, nodeAddress),
  );
  const access =
    gone.length === 0 ? undefined : await mintAccess(call, { ...before, ...(identity && { identity }) });
  if (access === undefined) return;
  const { clusterId = "", caCertificate = "", leaving = {} } = before;
  const problems: Problem[] = [];
  for (const [name, host] of gone) {
    const { drain } = leaving[name] ?? {};
    const request = {
      ...{ cluster: knownCluster(before.cluster), clusterId, caCertificate, access },
      host: toReachable(name, host),
      deletesMachine: ownsMachine(host),
      ...(drain && { drain }),
    };
    problems.push(...(await previewLeaver(call, request)));
  }
  const names = gone.map(([name]) => `"${name}"`).join(", ");
  if (problems.length > 0)
    throw new ProblemsError(`remove ${names} from cluster "${before.cluster.name}"`, problems);
}

/** Names the pods that would stop an upgrade: the record of hosts alone knows how all of them are drained, and comes first. */
export async function refuseBlockedUpgrade(call: Call, inputs: ClusterHostsInputs): Promise<void> {
  const access = await mintAccess(call, inputs);
  if (access === undefined) return;
  const policies = Object.fromEntries(
    Object.entries(inputs.hosts).map(([name, { nodeName }]) => [
      nodeName,
      inputs.leaving?.[name]?.drain ?? {},
    ]),
  );
  await call.world.bootstrap.foreseeDrains(call.operation, {
    cluster: knownCluster(inputs.cluster),
    access,
    policies,
  });
}

/** The call, made while its run holds the cluster whose hosts it resets. Without an API only the hosts' own locks hold. */
export async function heldUntilItsEnd(call: Call, inputs: ClusterHostsInputs): Promise<Call> {
  const access = await mintAccess(call, inputs);
  const { cluster, clusterId = "" } = inputs;
  return access === undefined ? call : holding(call, { name: cluster.name, clusterId, access });
}

async function previewLeaver(
  { world, operation, warn }: Call,
  request: RemovalRequest,
): Promise<readonly Problem[]> {
  try {
    for (const line of await world.bootstrap.removeWorker(operation, request)) warn(line);
    return [];
  } catch (error) {
    if (error instanceof ProblemsError) return error.problems;
    throw error;
  }
}

/** A worker that is declared under another name goes on. */
function isHeld(hosts: HostRecord, address: string): boolean {
  return Object.values(hosts).some(({ nodeAddress }) => nodeAddress === address);
}

/** Undefined if the state is older than the way to the API. */
async function mintAccess(
  { world }: Call,
  { cluster, hosts, identity }: ClusterHostsInputs,
): Promise<ClusterAccess | undefined> {
  if (identity === undefined) return undefined;
  const known = knownCluster(cluster);
  const { kubeconfig } = await world.mintKubeconfig(identity, known);
  const planes = Object.entries(hosts).filter(([, { role }]) => role === "controlPlane");
  return accessOf(known, kubeconfig, Object.fromEntries(planes));
}

// The first half of a control plane host's repair, which removes the node and keeps its data. It then joins as any new host.
import type { HostFacts } from "../../../clusters/facts.ts";
import { KeelsonError } from "../../../internal/errors.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { ownerAnnotation } from "../../core/api/node-settings.ts";
import type { ReachableHost } from "../../core/host/operation.ts";
import { drainForRemoval } from "../../nodes/drain/drain-node.ts";
import { guardLocalVolumes } from "../../nodes/drain/volume-guard.ts";
import { keptVolumes } from "../../nodes/reset/kept-volumes.ts";
import { resetHost } from "../../nodes/reset/reset-host.ts";
import { describeVotes } from "../etcd/describe-votes.ts";
import { hasOutdatedEtcdData } from "../etcd/host-state.ts";
import { handOverAndRemoveMember } from "../etcd/leadership.ts";
import { describeQuorum, type EtcdMember, type Membership } from "../etcd/membership.ts";
import { predictSteps, withDepartingMembers } from "./change-members.ts";
import { cleanupIntent, cleanUpControlPlaneHost } from "./clean-up-host.ts";
import { type ControlPlaneContext, type ControlPlaneHost, declaredMembers, hostStateOf } from "./context.ts";
import type { ControlPlaneRequest } from "./context.ts";
import { queryMembers } from "./wait-for-quorum.ts";

/** Whether a host still has the node that the user has asked to rebuild. Its owner record tells, so a run can resume. Pure. */
export function awaitsRepair(
  { identity, repairs = [], generations }: ControlPlaneRequest,
  { name, nodeName }: ReachableHost,
  { owner }: HostFacts,
): boolean {
  const isOwn =
    owner?.clusterId === identity.clusterId && owner.role === "controlPlane" && owner.nodeName === nodeName;
  return isOwn && repairs.includes(name) && owner.generation !== generations?.[name];
}

/**
 * Checks everything that could refuse the repairs, before the run changes anything.
 *
 * @throws what `resetForRepair` throws
 */
export function checkRepairs(context: ControlPlaneContext): Promise<void> {
  const quiet = { preview: true, onIntent: () => undefined, onWarning: () => undefined };
  return resetForRepair({ ...context, operation: { ...context.operation, ...quiet } });
}

/**
 * Takes each host that awaits its repair out of the cluster, and resets it. A preview lists that instead.
 *
 * @throws KeelsonError KEELSON_QUORUM_LOST unless most hosts stay as healthy members, and the host can join them again;
 * ProblemsError with the volumes that the reset may not keep, or the pods that cannot be evicted
 */
export async function resetForRepair(context: ControlPlaneContext): Promise<void> {
  const due = context.hosts.filter(({ beforeRepair }) => beforeRepair);
  if (due.length === 0) return;
  const { members } = await requireSurvivors(context, due);
  const isUp = (each: ControlPlaneHost): number => Number(memberOn(members, each)?.isHealthy === true);
  const removed: ControlPlaneHost[] = [];
  // A member that is down only raises the quorum.
  for (const each of due.toSorted((left, right) => isUp(left) - isUp(right))) {
    await drainAndKeepVolumes(context, each);
    // A drain takes minutes, in which another member may have failed.
    const now = await requireSurvivors(context, due);
    // In a preview, etcd still lists the hosts before this one.
    const left = now.members.filter((member) =>
      removed.every((gone) => memberOn(now.members, gone) !== member),
    );
    await removeMember(context, each, { ...now, members: left });
    removed.push(each);
    await removeNode(context, each);
  }
}

/** etcd's members, and a host that stays to change them through. */
interface Survivors extends Membership {
  readonly runner: Runner;
}

/** The hosts under repair count as blank, so their own etcd, which may have diverged, is never asked. */
async function requireSurvivors(
  context: ControlPlaneContext,
  due: readonly ControlPlaneHost[],
): Promise<Survivors> {
  const declaredHosts = declaredMembers(context);
  const holders = context.hosts.filter(({ view }) => hostStateOf(context, view?.facts) === "complete");
  if (holders.length === 0) throw refusal(context, due, "no other reachable host has a copy of etcd's data");
  const list = await queryMembers(context, declaredHosts);
  if (list?.isConfirmed !== true) throw refusal(context, due, "etcd has no quorum");
  const { members } = list;
  const survivors = holders.filter((each) => memberOn(members, each)?.isHealthy);
  const size = Math.max(declaredHosts.length, members.filter(({ isLearner }) => !isLearner).length);
  if (survivors.length <= size / 2) {
    const left = `only ${String(survivors.length)} of ${String(size)} etcd members would be left running`;
    throw refusal(context, due, `${left}, and etcd has ${describeQuorum(members)}`);
  }
  const runner = survivors.find(({ view }) => view?.facts.kubernetes.apiReady)?.runner;
  if (runner === undefined) throw refusal(context, due, "no other host has a ready API server");
  const membership = withDepartingMembers(context, { declaredHosts, members });
  // This throws if the hosts could not join again, as while another member is down.
  predictSteps(membership);
  return { ...membership, runner };
}

function refusal(
  { request: { cluster } }: ControlPlaneContext,
  due: readonly ControlPlaneHost[],
  cause: string,
): KeelsonError {
  const names = due.map(({ host }) => `"${host.name}"`).join(", ");
  const first =
    due.length > 1 ? "Change the generation of one host per run" : "Undo the change of generation";
  return new KeelsonError("KEELSON_QUORUM_LOST", `Cannot repair ${names}: ${cause}`, {
    fix: `${first}. A repair needs most control plane hosts to stay healthy, so start or add the others first. If etcd's data is lost, run \`keelson restore ${cluster.name}\``,
  });
}

function memberOn(members: readonly EtcdMember[], { host }: ControlPlaneHost): EtcdMember | undefined {
  return members.find(({ address }) => address === host.nodeAddress);
}

async function drainAndKeepVolumes(
  { operation, request, client }: ControlPlaneContext,
  { host, runner, beforeRepair }: ControlPlaneHost,
): Promise<void> {
  const { signal } = operation;
  const policy = request.drains?.[host.name];
  const kept = await keptVolumes(client, runner, host.nodeName, signal);
  const lost = await guardLocalVolumes(client, {
    nodeNames: [host.nodeName],
    kept,
    force: policy?.force === true,
    action: `repair "${host.name}" and keep its local volumes`,
    alternatives: ". To accept its loss, set controlPlane.drain.force, or force in the host's own drain",
    signal,
  });
  for (const message of lost) operation.onWarning?.({ host: host.name, message });
  if (beforeRepair?.node === undefined) return;
  // The kubelet reports through this host's own API server. If either is down, no eviction is ever confirmed.
  const { kubeletHealthy, apiReady } = beforeRepair.facts.kubernetes;
  const hasKubelet = beforeRepair.node.ready && kubeletHealthy && apiReady;
  await drainForRemoval(operation, client, host, { policy, hasKubelet, hasPeer: true, keptVolumes: kept });
}

async function removeMember(
  { operation }: ControlPlaneContext,
  repaired: ControlPlaneHost,
  { runner, ...membership }: Survivors,
): Promise<void> {
  const member = memberOn(membership.members, repaired);
  if (member === undefined) return;
  const votes = describeVotes(membership, { kind: "remove", member, declaredHost: undefined });
  for (const what of [votes ?? [], "remove the etcd member"].flat())
    operation.onIntent({ host: repaired.host.name, what });
  if (!operation.preview) await handOverAndRemoveMember(runner, member, operation.signal);
}

async function removeNode(context: ControlPlaneContext, repaired: ControlPlaneHost): Promise<void> {
  const { operation, request, api, lineage } = context;
  const { host, runner, beforeRepair: view } = repaired;
  const { clusterId } = request.identity;
  // The cleanup moves data of an earlier generation aside, because no running member has a copy of it.
  if (view && runner && hasOutdatedEtcdData(view.facts, lineage)) {
    if (operation.preview) operation.onIntent({ host: host.name, what: cleanupIntent(context, view.facts) });
    else await cleanUpControlPlaneHost(context, { ...repaired, view }, runner);
  }
  const outcome = await resetHost(operation, clusterId, host, { keepsData: true });
  if (outcome === "silent")
    throw new KeelsonError("KEELSON_HOST_UNREACHABLE", `Cannot repair "${host.name}": it does not respond`);
  if (outcome === "foreign")
    throw new KeelsonError(
      "KEELSON_HOST_FOREIGN_CLUSTER",
      `Cannot repair "${host.name}": it runs a cluster that keelson did not start`,
    );
  if (view?.node === undefined || (view.node.annotations[ownerAnnotation] ?? clusterId) !== clusterId) return;
  operation.onIntent({ host: host.name, what: "delete the Node" });
  if (!operation.preview) await api.deleteNode(host.nodeName);
}

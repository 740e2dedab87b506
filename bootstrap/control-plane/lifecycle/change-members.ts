import { KeelsonError } from "../../../internal/errors.ts";
import { KubeApi } from "../../../internal/kube/api.ts";
import { scaled } from "../../../internal/waiting/timeout-scale.ts";
import { waitFor } from "../../../internal/waiting/wait.ts";
import { tolerateOutageInPreview } from "../../core/api/preview-outage.ts";
import { admitAcrossFirewalls } from "./admit-across-firewalls.ts";
import { needsCleanupBeforeInit } from "./choose-init-host.ts";
import { cleanupIntent, cleanUpControlPlaneHost } from "./clean-up-host.ts";
import { handOverAndRemoveMember } from "../etcd/leadership.ts";
import type { DepartingMember, Membership } from "../etcd/membership.ts";
import { describeVotes } from "../etcd/describe-votes.ts";
import { membershipAfter, nextStep } from "../etcd/next-step.ts";
import type { EtcdStep } from "../etcd/next-step.ts";
import { queryMembers, etcdQueryHosts, waitForQuorum } from "./wait-for-quorum.ts";
import { blankFacts } from "../../inspection/facts/blank.ts";
import { ControlPlaneJoins } from "./joins.ts";
import { checkHostRemovals, previewHostRemoval, removeControlPlaneHost } from "./remove-host.ts";
import { declaredMembers } from "./context.ts";
import type { ControlPlaneContext, ControlPlaneHost, ControlPlaneHostView } from "./context.ts";
import { controlPlaneJoinPlan, controlPlanePlan, repairPreviewPlan } from "../../phases/plan/plan.ts";
import { updateKubeadmConfig } from "./update-kubeadm-config.ts";
import { plannedChanges, runPlan } from "../../phases/plan/run-plan.ts";

/** After all hosts lose power, the API servers come back some time after etcd. */
const apiDeadlineMs = 180_000;

/**
 * Reconciles etcd's membership with the declared hosts, one member at a time. Each step is planned from etcd's current
 * member list.
 *
 * @returns a warning for each removed host that could not be cleaned up
 * @throws KeelsonError KEELSON_QUORUM_LOST; KEELSON_TIMEOUT if etcd does not reach quorum
 */
export async function changeMembers(context: ControlPlaneContext): Promise<readonly string[]> {
  const joins = new ControlPlaneJoins(context);
  try {
    return await applyMemberSteps(context, joins);
  } finally {
    await joins.end();
  }
}

async function applyMemberSteps(
  context: ControlPlaneContext,
  joins: ControlPlaneJoins,
): Promise<readonly string[]> {
  const left: string[] = [];
  const done = new Set<string>();
  let membership = await readMembership(context);
  if (nextStep(membership) !== undefined) {
    await waitForApi(context);
    await checkHostRemovals(
      context,
      predictSteps(membership).map(({ step }) => step),
    );
    await updateKubeadmConfig(context);
  }
  for (let step = nextStep(membership); step; step = nextStep(membership)) {
    const label = `${step.kind} ${subjectOf(step)}`;
    if (done.has(label)) {
      throw new KeelsonError(
        "KEELSON_COMMAND_FAILED",
        `Cannot update the etcd membership: the step "${label}" ran but had no effect`,
        { fix: "Run `keelson doctor` to check the health of etcd, then run the same command again" },
      );
    }
    done.add(label);
    // The next host may join while an API server is still starting. Every other step waits for all joins.
    if (step.kind !== "join") await joins.end();
    reportVotes(context, membership, step);
    left.push(...(await executeStep(context, membership, step, joins)));
    const next = membershipAfter(membership, step);
    membership = { ...next, members: await waitForQuorum(context, next.declaredHosts) };
  }
  return left;
}

/** Reports, host by host, what an update would do to the result of `expectedMembership`. Changes nothing. */
export async function previewMembers(
  context: ControlPlaneContext,
  found: Membership | undefined,
): Promise<void> {
  const { operation, hosts } = context;
  const predicted = predictSteps(found);
  const steps = predicted.map(({ step }) => step);
  for (const { membership, step } of predicted) reportVotes(context, membership, step);
  for (const each of hosts) await previewHost(context, each, steps);
  for (const step of steps) {
    if (step.kind === "leave")
      await previewHostRemoval(context, step).catch((error: unknown) => {
        tolerateOutageInPreview(operation, error);
        operation.onIntent({ host: hostNameOf(step), what: "remove the host, once the API is back" });
      });
    if (step.kind === "remove" && !step.declaredHost)
      operation.onIntent({ host: subjectOf(step), what: staleIntent });
  }
}

async function previewHost(
  context: ControlPlaneContext,
  { host, target, view }: ControlPlaneContext["hosts"][number],
  steps: readonly EtcdStep[],
): Promise<void> {
  if (view === undefined) return;
  const { operation, initHost } = context;
  const clearing = { host: host.name, what: cleanupIntent(context, view.facts) };
  const own = steps.filter((step) => "declaredHost" in step && step.declaredHost?.name === host.name);
  for (const { kind } of own) {
    if (kind === "remove") operation.onIntent({ host: host.name, what: staleIntent });
    if (kind === "clear") operation.onIntent(clearing);
  }
  const joins = own.some(({ kind }) => kind === "join");
  const isCleared = host.name === initHost && needsCleanupBeforeInit(view.facts, context);
  if (isCleared) operation.onIntent(clearing);
  const expected = joins || isCleared ? viewAfterCleanup(view) : view;
  const gather = (): Promise<ControlPlaneHostView> => Promise.resolve(expected);
  const plan = plannedChanges(controlPlanePlan, expected).length > 0 ? repairPreviewPlan : controlPlanePlan;
  await runPlan(operation, { ...target, gather }, joins ? controlPlaneJoinPlan : plan);
}

const staleIntent = "remove the stale etcd member";

interface Prediction {
  readonly step: EtcdStep;
  /** The membership before the step. */
  readonly membership: Membership;
}

/**
 * The steps that lead from this membership to the declared one. Pure.
 *
 * @throws KeelsonError KEELSON_QUORUM_LOST if one of them is not safe
 */
export function predictSteps(found: Membership | undefined): readonly Prediction[] {
  const predicted: Prediction[] = [];
  if (found === undefined) return predicted;
  let membership = found;
  for (let step = nextStep(membership); step; step = nextStep(membership)) {
    predicted.push({ step, membership });
    membership = membershipAfter(membership, step);
  }
  return predicted;
}

/** Reports before each step how many member failures etcd tolerates after it. */
function reportVotes({ operation }: ControlPlaneContext, membership: Membership, step: EtcdStep): void {
  const what = describeVotes(membership, step);
  if (what !== undefined) operation.onIntent({ host: hostNameOf(step), what });
}

function hostNameOf(step: EtcdStep): string {
  if (step.kind === "leave") return step.departingHost.name;
  return step.declaredHost?.name ?? subjectOf(step);
}

/**
 * The membership that a preview starts from, after the resets of repairs: only the first member for a new cluster, and undefined if etcd is down.
 */
export async function expectedMembership(context: ControlPlaneContext): Promise<Membership | undefined> {
  const declaredHosts = declaredMembers(context);
  const first = declaredHosts.find(({ name }) => name === context.initHost);
  if (first) {
    const { nodeName: name, address } = first;
    return {
      declaredHosts,
      departingHosts: [],
      members: [{ id: "", name, address, isLearner: false, isHealthy: true }],
    };
  }
  const list = await queryMembers(context, declaredHosts);
  if (list?.isConfirmed !== true) return undefined;
  const repaired = context.hosts.flatMap(({ host, beforeRepair }) => (beforeRepair ? host.nodeAddress : []));
  const members = list.members.filter(({ address }) => !repaired.includes(address));
  return withDepartingMembers(context, { declaredHosts, members });
}

async function readMembership(context: ControlPlaneContext): Promise<Membership> {
  const declaredHosts = declaredMembers(context);
  return withDepartingMembers(context, {
    declaredHosts,
    members: await waitForQuorum(context, declaredHosts),
  });
}

/** Adds the departing members: hosts that were removed from the program, and etcd members that it does not declare. */
export function withDepartingMembers(
  { request }: ControlPlaneContext,
  { declaredHosts, members }: Omit<Membership, "departingHosts">,
): Membership {
  const isDeclared = ({ address }: { address: string }): boolean =>
    declaredHosts.some((declaredHost) => declaredHost.address === address);
  const removed = (request.removed ?? []).map(({ name, nodeName, nodeAddress }) => ({
    name,
    nodeName,
    address: nodeAddress,
  }));
  const undeclared = members
    .filter(({ isLearner, address }) => !isLearner && removed.every((each) => each.address !== address))
    .map(({ name, address }): DepartingMember => ({ name: name || address, nodeName: name, address }));
  const departingHosts = [...removed, ...undeclared].filter((departingHost) => !isDeclared(departingHost));
  return { declaredHosts, members, departingHosts };
}

/** Joining and removing a host both change its Node, so no step starts until an API server is ready. */
export async function waitForApi({
  operation,
  request,
  client,
  isApiAvailable,
  initHost,
}: ControlPlaneContext): Promise<void> {
  if (isApiAvailable || initHost !== undefined) return;
  const { signal } = operation;
  await waitFor({
    what: `an API server of cluster "${request.cluster.name}" to be ready`,
    deadlineMs: apiDeadlineMs,
    signal,
    probe: () => new KubeApi(client, signal, scaled(5000)).checkReady().then(() => true, ignoreNotReady),
    onWaiting: (why) => {
      operation.log(request.cluster.name, why);
    },
  });
}

/** An API server that is still starting responds to `/readyz` with an error status. */
function ignoreNotReady(error: unknown): undefined {
  if (!KeelsonError.is(error) || error.code !== "KEELSON_API_REFUSED") throw error;
}

async function executeStep(
  context: ControlPlaneContext,
  membership: Membership,
  step: EtcdStep,
  joins: ControlPlaneJoins,
): Promise<readonly string[]> {
  const { operation } = context;
  if (step.kind === "leave") {
    const survivor = remainingMemberRunner(context, membership, step.member?.address);
    return removeControlPlaneHost(context, step, survivor);
  }
  if (step.kind === "remove") {
    operation.onIntent({ host: hostNameOf(step), what: staleIntent });
    const survivor = remainingMemberRunner(context, membership, step.member.address);
    await handOverAndRemoveMember(survivor, step.member, operation.signal);
    return [];
  }
  const host = hostOf(context, step.declaredHost.name);
  if (step.kind === "clear" && host.runner) await cleanUpControlPlaneHost(context, host, host.runner);
  if (step.kind === "join") {
    await admitAcrossFirewalls(context, host);
    await joins.begin(host, step.declaredHost, membership.declaredHosts);
  }
  return [];
}

/**
 * Picks another healthy member to remove this one through. It prefers a complete host, whose member list can be
 * trusted.
 */
function remainingMemberRunner(
  context: ControlPlaneContext,
  { declaredHosts, members }: Membership,
  address: string | undefined,
): NonNullable<ControlPlaneHost["runner"]> {
  const healthy = new Set(members.filter(({ isHealthy }) => isHealthy).map((member) => member.address));
  for (const { host, runner } of etcdQueryHosts(context, declaredHosts)) {
    if (host.nodeAddress !== address && healthy.has(host.nodeAddress)) return runner;
  }
  throw new KeelsonError(
    "KEELSON_QUORUM_LOST",
    `Cannot remove the etcd member at ${address ?? ""}: no other declared host runs a healthy etcd member`,
    {
      fix: "Bring another control plane host back up first. If all are permanently lost, restore a snapshot with `keelson restore`",
    },
  );
}

function hostOf({ hosts }: ControlPlaneContext, name: string): ControlPlaneHost {
  const found = hosts.find(({ host }) => host.name === name);
  if (found === undefined)
    throw new KeelsonError(
      "KEELSON_INTERNAL",
      `Cannot find control plane host "${name}": the program does not declare it`,
    );
  return found;
}

function subjectOf(step: EtcdStep): string {
  if (step.kind === "leave") return `${step.departingHost.name} ${step.departingHost.address}`;
  return step.kind === "remove" ? step.member.name || step.member.address : step.declaredHost.name;
}

/** The host as it will be after the cleanup, which keeps the CA. */
function viewAfterCleanup(view: ControlPlaneHostView): ControlPlaneHostView {
  const { caSha256 } = view.facts.kubernetes;
  const kubernetes = { ...blankFacts(view.host).kubernetes, ...(caSha256 !== undefined && { caSha256 }) };
  return { ...view, node: undefined, facts: { ...view.facts, kubernetes } };
}

// When a run may go on without some control plane hosts. Each step still checks etcd's quorum for itself.
import { KeelsonError } from "../../../internal/errors.ts";
import type { Operation } from "../../core/host/operation.ts";
import { canDefer, defer } from "../../core/host/defer.ts";
import { isUnhealthy } from "../../inspection/preflight/host-health.ts";
import { controlPlanePlan } from "../../phases/plan/plan.ts";
import { type ControlPlaneContext, type ControlPlaneHost, declaredMembers, hostStateOf } from "./context.ts";
import { queryMembers } from "./wait-for-quorum.ts";

/**
 * Runs the preflight checks. While most hosts are usable, an unhealthy one that fails them is treated as unreachable.
 *
 * @throws ProblemsError if another host fails its checks
 */
export function validateHosts(
  operation: Operation,
  hosts: readonly ControlPlaneHost[],
): readonly ControlPlaneHost[] {
  let validated = hosts;
  for (const host of hosts) {
    try {
      if (host.view) host.target.validate(host.view, controlPlanePlan);
    } catch (error) {
      validated = skipping(validated, [host], error);
      if (!canDefer(operation, error) || !hasMajority(validated)) throw error;
    }
  }
  return validated;
}

/** Defers the changes of the hosts that have no view. Where that is not safe, returns the error that the run ends with. */
export async function deferSkippedHosts(context: ControlPlaneContext): Promise<KeelsonError | undefined> {
  const { operation, request, hosts, initHost } = context;
  const skipped = hosts.filter(({ view }) => view === undefined);
  const error = skipped[0]?.connectionError;
  if (!KeelsonError.is(error)) return undefined;
  if (initHost !== undefined || request.exists !== true) return error;
  if (!hasMajority(hosts)) return lostMajority(context, skipped, error);
  if (operation.onDeferred === undefined || (await holdUpRemovals(context))) return error;
  // A run that succeeds forgets that a repair was asked for.
  const asked = skipped.find(({ host }) => request.repairs?.includes(host.name))?.connectionError;
  if (KeelsonError.is(asked)) return asked;
  for (const { host, connectionError } of skipped)
    if (canDefer(operation, connectionError)) defer(operation, host.name, connectionError);
  return undefined;
}

/** Whether the run found a host of the running cluster unhealthy, so that it may go on if that host's steps fail. Pure. */
export function maySkip(context: ControlPlaneContext, { host, view }: ControlPlaneHost): boolean {
  const { operation, request, isApiAvailable, initHost } = context;
  const isRunning = isApiAvailable && initHost === undefined && request.exists === true;
  if (!isRunning || operation.onDeferred === undefined || view === undefined) return false;
  if (request.repairs?.includes(host.name) === true) return false;
  const isComplete = hostStateOf(context, view.facts) === "complete";
  return (request.established?.includes(host.name) ?? isComplete) && (!isComplete || isUnhealthy(view));
}

/**
 * Defers the hosts whose steps have failed, and returns the context in which the run goes on without them.
 *
 * @throws the error, unless all of them were unhealthy before the run, and the others have etcd's quorum
 */
export async function skipFailedHosts(
  context: ControlPlaneContext,
  failed: readonly ControlPlaneHost[],
  error: unknown,
): Promise<ControlPlaneContext> {
  const { operation } = context;
  const wereUnhealthy = failed.length > 0 && failed.every((each) => maySkip(context, each));
  if (!wereUnhealthy || !canDefer(operation, error, true)) throw error;
  const rest = { ...context, hosts: skipping(context.hosts, failed, error) };
  if (!hasMajority(rest.hosts) || (await holdUpRemovals(rest))) throw error;
  if ((await queryMembers(rest, declaredMembers(rest)))?.isConfirmed !== true) throw error;
  for (const { host } of failed) defer(operation, host.name, error);
  return rest;
}

/** Whether most of these hosts are usable. */
export function hasMajority(hosts: readonly ControlPlaneHost[]): boolean {
  return hosts.filter(({ view }) => view !== undefined).length > hosts.length / 2;
}

function skipping(
  hosts: readonly ControlPlaneHost[],
  skipped: readonly ControlPlaneHost[],
  connectionError: unknown,
): readonly ControlPlaneHost[] {
  return hosts.map((each) => (skipped.includes(each) ? { ...each, view: undefined, connectionError } : each));
}

/** A removed host leaves only once all declared ones are members, and a run that succeeds forgets it. */
async function holdUpRemovals(context: ControlPlaneContext): Promise<boolean> {
  if (context.leaving.length === 0) return false;
  const { members = [] } = (await queryMembers(context, declaredMembers(context))) ?? {};
  const voters = members.filter(({ isLearner }) => !isLearner).map(({ address }) => address);
  return context.hosts.some(({ host, view }) => view === undefined && !voters.includes(host.nodeAddress));
}

function lostMajority(
  { request: { cluster } }: ControlPlaneContext,
  skipped: readonly ControlPlaneHost[],
  cause: KeelsonError,
): KeelsonError {
  const names = skipped.map(({ host }) => `"${host.name}"`).join(", ");
  return new KeelsonError(
    "KEELSON_HOST_UNREACHABLE",
    `Cannot update the control plane of cluster "${cluster.name}" without ${names}, which etcd needs for its quorum: ${cause.message}`,
    {
      fix: `Start these hosts, and run the same command again. If they are lost, replace them in the program and run \`keelson restore ${cluster.name}\``,
      cause,
    },
  );
}

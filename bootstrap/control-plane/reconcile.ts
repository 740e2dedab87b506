import { parallel } from "../../internal/waiting/parallel.ts";
import { maintainEtcd } from "./maintain-etcd.ts";
import { changeMembers, expectedMembership, previewMembers } from "./change-members.ts";
import type { Operation } from "../host/operation.ts";
import { needsCleanupBeforeInit } from "./choose-init-host.ts";
import { prepareRestore } from "./restore.ts";
import { cleanUpControlPlaneHost } from "./clean-up-host.ts";
import { copyComponentFiles } from "./copy-component-files.ts";
import { declaredMembers, hostStateOf } from "./context.ts";
import type { ControlPlaneContext, ControlPlaneHost, ControlPlaneHostView } from "./context.ts";
import { images } from "../phases/images.ts";
import { initialize } from "../phases/initialize.ts";
import { HeadStart } from "./head-start.ts";
import { redirectWorkers } from "./redirect-workers.ts";
import { controlPlanePlan, preparationPlan, servingPlan } from "../plan/plan.ts";
import { updateKubeadmConfig } from "./update-kubeadm-config.ts";
import { plannedChanges, runPlan } from "../plan/run-plan.ts";
import type { PlanTarget, Step } from "../plan/run-plan.ts";
import { warnAboutBackups, warnAboutDestinations } from "./backup-warning.ts";
import { queryMembers } from "./wait-for-quorum.ts";
import { WorkAhead } from "./work-ahead.ts";
import { deleteLeaderLeases, removeStaleNodes, restartNodeDaemons } from "./after-restore.ts";
import { releaseLostVolumes } from "./lost-volumes.ts";

/** Blank hosts, and all hosts while the API is down, are changed in parallel. A control plane has at most five. */
const maxConcurrency = 5;

/**
 * Reconciles an inspected control plane with the program. A preview lists the changes instead.
 *
 * @returns a warning for each removed host that could not be cleaned up
 * @throws KeelsonError KEELSON_QUORUM_LOST; KEELSON_HOST_UNREACHABLE at the end if a host was unreachable
 */
export async function reconcileControlPlane(context: ControlPlaneContext): Promise<readonly string[]> {
  const left = await (context.operation.preview ? preview(context) : changeAll(context));
  const unreachable = context.hosts.find(({ view }) => view === undefined);
  if (unreachable) throw unreachable.connectionError;
  return left;
}

async function preview(context: ControlPlaneContext): Promise<readonly string[]> {
  // Both query etcd concurrently, but report in this order.
  const membership = expectedMembership(context);
  membership.catch(() => undefined);
  await maintainEtcd(context);
  await warnAboutBackups(context);
  await prepareRestore(context);
  if (context.isApiAvailable) await updateKubeadmConfig(context);
  await copyComponentFiles(context);
  if (context.snapshot) await removeStaleNodes(context);
  await releaseLostVolumes(context);
  return previewMembers(context, await membership);
}

async function changeAll(context: ControlPlaneContext): Promise<readonly string[]> {
  const ahead = new WorkAhead(context);
  try {
    const left = await change(context, ahead);
    await ahead.end();
    if (context.snapshot) await restartNodeDaemons(context, await removeStaleNodes(context));
    await releaseLostVolumes(context);
    await warnAboutDestinations(context);
    return left;
  } catch (error) {
    await ahead.giveUp();
    throw error;
  }
}

async function change(context: ControlPlaneContext, ahead: WorkAhead): Promise<readonly string[]> {
  const { operation, initHost, isApiAvailable } = context;
  const existing = context.hosts.filter(({ view }) => hostStateOf(context, view?.facts) === "complete");
  const drifted = await withoutFormerMembers(context, existing.filter(hasDrifted));
  // A serving cluster is changed one host at a time to stay available. One that is down needs all its hosts to start.
  if (isApiAvailable) await oneByOne(context, drifted, servingPlan);
  else
    await onHosts(context, drifted, maxConcurrency, ({ target }) =>
      runPlan(operation, target, preparationPlan),
    );
  const fresh = context.hosts.filter(
    ({ host, view }) => host.name === initHost || hostStateOf(context, view?.facts) === "blank",
  );
  await prepareRestore(context);
  await cleanUpInitHost(context);
  await prepareAll(context, fresh, ahead);
  await copyComponentFiles(context);
  if (context.snapshot) await deleteLeaderLeases(context);
  await maintainEtcd(context);
  const left = await changeMembers(context);
  await redirectWorkers(context);
  await oneByOne(context, drifted, controlPlanePlan);
  if (isApiAvailable || drifted.length > 0) await updateKubeadmConfig(context);
  return left;
}

/**
 * Leaves out the hosts whose etcd member was removed. Their API servers cannot become ready, so `changeMembers` cleans
 * them up and joins them again instead.
 */
async function withoutFormerMembers(
  context: ControlPlaneContext,
  hosts: readonly ControlPlaneHost[],
): Promise<readonly ControlPlaneHost[]> {
  if (!context.isApiAvailable || hosts.every(({ view }) => view?.facts.kubernetes.apiReady === true))
    return hosts;
  const list = await queryMembers(context, declaredMembers(context));
  if (list?.isConfirmed !== true) return hosts;
  return hosts.filter(({ host }) => list.members.some(({ address }) => address === host.nodeAddress));
}

/** Removes the leftovers of a lost cluster before a new one is initialized on the same host. */
async function cleanUpInitHost(context: ControlPlaneContext): Promise<void> {
  const found = context.hosts.find(({ host }) => host.name === context.initHost);
  if (found?.view === undefined || found.runner === undefined) return;
  if (needsCleanupBeforeInit(found.view.facts, context))
    await cleanUpControlPlaneHost(context, found, found.runner);
}

/** Prepares hosts in parallel. The init host gets a head start and runs its whole plan. */
async function prepareAll(
  context: ControlPlaneContext,
  hosts: readonly ControlPlaneHost[],
  ahead: WorkAhead,
): Promise<void> {
  const { operation, initHost } = context;
  const headStart = new HeadStart();
  if (initHost === undefined) headStart.end();
  // Control plane hosts download from the mirror first. Workers start when all of them have finished.
  let onTheWay = hosts.length;
  const through = (): void => {
    onTheWay -= 1;
    if (onTheWay === 0 && initHost !== undefined) ahead.beginWorkers();
  };
  await onHosts(context, hosts, maxConcurrency, async ({ host, target }) => {
    if (host.name === initHost) {
      const supplied = (): void => {
        headStart.end();
        through();
      };
      await initCluster(operation, target, supplied).finally(() => {
        headStart.end();
      });
      ahead.beginServices();
    } else {
      await headStart.wait(operation.signal);
      await runPlan(operation, target, preparationPlan);
      through();
    }
  });
}

/** Sets up the first control plane host, and calls `supplied` once when its downloads are complete. */
async function initCluster(
  operation: Operation,
  target: PlanTarget<ControlPlaneHostView>,
  supplied: () => void,
): Promise<void> {
  let isSupplied = false;
  const onPhase = (host: string, title: string): void => {
    operation.onPhase?.(host, title);
    // A host that already has its images goes straight to `kubeadm init`.
    if (isSupplied || (title !== images.title && title !== initialize.title)) return;
    isSupplied = true;
    supplied();
  };
  await runPlan({ ...operation, onPhase }, target, controlPlanePlan);
}

/** Changes hosts one at a time, so that a change that fails on one never reaches the next. */
async function oneByOne(
  { operation }: ControlPlaneContext,
  hosts: readonly ControlPlaneHost[],
  steps: readonly Step<ControlPlaneHostView>[],
): Promise<void> {
  for (const { target } of hosts) await runPlan(operation, target, steps);
}

function onHosts(
  { operation: { signal }, request }: ControlPlaneContext,
  hosts: readonly ControlPlaneHost[],
  limit: number,
  work: (host: ControlPlaneHost) => Promise<unknown>,
): Promise<unknown> {
  const what = `update the control plane of cluster "${request.cluster.name}"`;
  return parallel(hosts, { what, where: ({ host }) => host.name, limit, signal }, work);
}

function hasDrifted({ view }: ControlPlaneHost): boolean {
  return view !== undefined && plannedChanges(controlPlanePlan, view).length > 0;
}

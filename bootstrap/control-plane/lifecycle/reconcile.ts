import { parallel } from "../../../internal/waiting/parallel.ts";
import { maintainEtcd } from "./maintain-etcd.ts";
import { changeMembers, expectedMembership, previewMembers } from "./change-members.ts";
import type { Membership } from "../etcd/membership.ts";
import type { Operation } from "../../core/host/operation.ts";
import { needsCleanupBeforeInit } from "./choose-init-host.ts";
import { prepareRestore } from "./restore.ts";
import { cleanUpControlPlaneHost } from "./clean-up-host.ts";
import { copyComponentFiles } from "./copy-component-files.ts";
import { declaredMembers, hostStateOf } from "./context.ts";
import type { ControlPlaneContext, ControlPlaneHost, ControlPlaneHostView } from "./context.ts";
import { warnAboutAbsentVolumes } from "../../nodes/absent-volumes.ts";
import { joinsOf } from "../../nodes/drain/joins.ts";
import { images } from "../../phases/runtime/images.ts";
import { initialize } from "../../phases/join/initialize.ts";
import { nodeSettings } from "../../phases/node/node.ts";
import { HeadStart } from "./head-start.ts";
import { redirectWorkers } from "./redirect-workers.ts";
import {
  apiRecoveryPlan,
  controlPlanePlan,
  preparationPlan,
  servingPlan,
  servingPlanBeforeRepair,
} from "../../phases/plan/plan.ts";
import { updateKubeadmConfig } from "./update-kubeadm-config.ts";
import { plannedChanges, runPlan } from "../../phases/plan/run-plan.ts";
import type { PlanTarget, Step } from "../../phases/plan/run-plan.ts";
import { warnAboutBackups, warnAboutDestinations } from "./backup-warning.ts";
import { queryMembers } from "./wait-for-quorum.ts";
import { checkRepairs, resetForRepair } from "./repair-hosts.ts";
import { deferSkippedHosts, hasMajority, maySkip, skipFailedHosts } from "./skipped-hosts.ts";
import { WorkAhead } from "./work-ahead.ts";
import { deleteLeaderLeases, finishRestore } from "./after-restore.ts";

/** Blank hosts, and all hosts while the API is down, are changed in parallel. A control plane has at most five. */
const maxConcurrency = 5;

/**
 * Reconciles an inspected control plane with the program. A preview lists the changes instead.
 *
 * @returns a warning for each removed host that could not be cleaned up
 * @throws KeelsonError KEELSON_QUORUM_LOST; KEELSON_HOST_UNREACHABLE at the end if a host could not be deferred
 */
export async function reconcileControlPlane(context: ControlPlaneContext): Promise<readonly string[]> {
  const mode = context.operation.preview ? "preview" : "update";
  const failure = await deferSkippedHosts(context);
  // Each step of an update would wait for the quorum in vain.
  if (failure && mode === "update" && cannotRegainQuorum(context)) throw failure;
  const run = await startRun(context);
  try {
    for (const step of controlPlaneSteps) await step[mode]?.(run.context, run);
  } catch (error) {
    await run.ahead.giveUp();
    throw error;
  }
  if (failure) throw failure;
  return run.left;
}

function cannotRegainQuorum({ request, initHost, isApiAvailable, hosts }: ControlPlaneContext): boolean {
  return request.exists === true && initHost === undefined && !isApiAvailable && !hasMajority(hosts);
}

/** What the steps share. */
interface Run {
  /** Has no view of the hosts whose steps have failed and were deferred. */
  context: ControlPlaneContext;
  readonly ahead: WorkAhead;
  /** The warnings about removed hosts. */
  readonly left: string[];
  /** In an update: the members that differ from the program. */
  readonly drifted: readonly ControlPlaneHost[];
  /** In a preview: etcd's members, which are queried while the first steps run. */
  readonly membership?: Promise<Membership | undefined>;
}

type Action = (context: ControlPlaneContext, run: Run) => Promise<unknown> | undefined;

/** A host's plan is carried out over several steps. `previewMembers` lists it as a whole. */
const listedPerHost = undefined;

/** The order protects etcd's quorum. Each step must say how it is previewed. */
const controlPlaneSteps: readonly Record<"update" | "preview", Action | undefined>[] = [
  { update: checkRepairs, preview: undefined },
  { update: undefined, preview: warnAboutBackups },
  { update: warnAboutVolumes, preview: warnAboutVolumes },
  { update: repairMembers, preview: listedPerHost },
  { update: prepareRestore, preview: prepareRestore },
  { update: cleanUpInitHost, preview: listedPerHost },
  { update: resetForRepair, preview: resetForRepair },
  { update: forJoiningHosts(prepareNewHosts), preview: listedPerHost },
  { update: forJoiningHosts(copyComponentFiles), preview: forJoiningHosts(copyComponentFiles) },
  { update: (context) => context.snapshot && deleteLeaderLeases(context), preview: undefined },
  { update: maintainEtcd, preview: maintainEtcd },
  {
    update: forJoiningHosts(async (context, { left }) => left.push(...(await changeMembers(context)))),
    preview: forJoiningHosts(async (context, { membership }) => {
      const found = await membership;
      await previewMembers(context, found && { ...found, declaredHosts: declaredMembers(context) });
    }),
  },
  // Each worker's own preview lists its new endpoint.
  { update: redirectWorkers, preview: undefined },
  { update: recoverApiServers, preview: listedPerHost },
  { update: (_, run) => oneByOne(run, controlPlanePlan), preview: listedPerHost },
  { update: storeConfig, preview: storeConfig },
  { update: (_, { ahead }) => ahead.end(), preview: undefined },
  { update: finishRestore, preview: finishRestore },
  { update: warnAboutDestinations, preview: undefined },
];

async function startRun(context: ControlPlaneContext): Promise<Run> {
  // The system services do not wait for them either.
  for (const { host } of context.hosts.filter((each) => maySkip(context, each)))
    joinsOf(context.operation, context.request.identity.clusterId).defer(host.nodeName);
  const run = { context, ahead: new WorkAhead(context), left: [], drifted: [] };
  if (context.operation.preview) {
    const membership = expectedMembership(context);
    // The step that awaits it reports a failure.
    membership.catch(() => undefined);
    return { ...run, membership };
  }
  const existing = context.hosts.filter(({ view }) => hostStateOf(context, view?.facts) === "complete");
  const drifted = await withoutFormerMembers(context, existing.filter(hasDrifted));
  // An unhealthy host goes first, because etcd may need it back before another member can restart.
  const isHealthy = (each: ControlPlaneHost): number => Number(!maySkip(context, each));
  return { ...run, drifted: drifted.toSorted((left, right) => isHealthy(left) - isHealthy(right)) };
}

/** A step that joins hosts. If it fails for former members that have lost their place, it is repeated without them. */
function forJoiningHosts(action: Action): Action {
  return async (context, run) => {
    try {
      await action(context, run);
    } catch (error) {
      const isMember = (each: ControlPlaneHost): boolean =>
        hostStateOf(context, each.view?.facts) === "complete" &&
        (each.view?.facts.kubernetes.apiReady === true || run.drifted.includes(each));
      const joining = context.hosts.filter((each) => each.view !== undefined && !isMember(each));
      run.context = await skipFailedHosts(context, joining, error);
      await action(run.context, run);
    }
  };
}

/** A restore has `--lost-volumes` instead. */
async function warnAboutVolumes(context: ControlPlaneContext): Promise<void> {
  const { operation, client, hosts, initHost, isApiAvailable } = context;
  if (!isApiAvailable || initHost !== undefined) return;
  for (const { host, view } of hosts)
    if (view?.facts.kubernetes.kubeletConf === false) await warnAboutAbsentVolumes(operation, client, host);
}

/** A serving cluster is changed one host at a time to stay available. One that is down needs all its hosts to start. */
function repairMembers(context: ControlPlaneContext, run: Run): Promise<unknown> {
  const { isApiAvailable, request } = context;
  if (isApiAvailable) return oneByOne(run, request.repairs?.length ? servingPlanBeforeRepair : servingPlan);
  return onHosts(context, run.drifted, ({ target }) => runPlan(context.operation, target, preparationPlan));
}

/** An etcd member is changed only beside a ready API server, so a run that did not wait here would skip that change. */
async function recoverApiServers(context: ControlPlaneContext, run: Run): Promise<void> {
  if (!context.isApiAvailable) await oneByOne(run, apiRecoveryPlan);
}

/** An API that was down is back once its hosts are repaired. */
async function storeConfig(context: ControlPlaneContext, { drifted }: Run): Promise<void> {
  if (context.isApiAvailable || drifted.length > 0) await updateKubeadmConfig(context);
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
async function prepareNewHosts(context: ControlPlaneContext, { ahead }: Run): Promise<void> {
  const { operation, initHost } = context;
  const hosts = context.hosts.filter(
    ({ host, view }) => host.name === initHost || hostStateOf(context, view?.facts) === "blank",
  );
  const headStart = new HeadStart();
  if (initHost === undefined) headStart.end();
  // Control plane hosts download from the mirror first. Workers start when all of them have finished.
  let onTheWay = hosts.length;
  const through = (): void => {
    onTheWay -= 1;
    if (onTheWay === 0 && initHost !== undefined) ahead.beginWorkers();
  };
  await onHosts(context, hosts, async ({ host, target }) => {
    if (host.name === initHost) {
      const supplied = (): void => {
        headStart.end();
        through();
      };
      await initCluster(operation, target, ahead, supplied).finally(() => {
        headStart.end();
      });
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
  ahead: WorkAhead,
  supplied: () => void,
): Promise<void> {
  let isSupplied = false;
  const onPhase = (host: string, title: string): void => {
    operation.onPhase?.(host, title);
    // The API server is ready, and no later step restarts it.
    if (title === nodeSettings.title) ahead.beginServices();
    // A host that already has its images goes straight to `kubeadm init`.
    if (isSupplied || (title !== images.title && title !== initialize.title)) return;
    isSupplied = true;
    supplied();
  };
  await runPlan({ ...operation, onPhase }, target, controlPlanePlan);
  // A restored Node may have needed no settings.
  ahead.beginServices();
}

/** Changes the drifted hosts one at a time, so that a change that fails on a healthy one never reaches the next. */
async function oneByOne(run: Run, steps: readonly Step<ControlPlaneHostView>[]): Promise<void> {
  for (const host of run.drifted) {
    const { context } = run;
    if (!context.hosts.includes(host)) continue;
    try {
      await (maySkip(context, host) ? tryPlan : runPlan)(context.operation, host.target, steps);
    } catch (error) {
      run.context = await skipFailedHosts(context, [host], error);
    }
  }
}

/** Waits only briefly for an unhealthy host, unless a change may have cured it. */
function tryPlan(
  operation: Operation,
  target: PlanTarget<ControlPlaneHostView>,
  steps: readonly Step<ControlPlaneHostView>[],
): Promise<unknown> {
  let isChanged = false;
  const onIntent: Operation["onIntent"] = (intent, phase) => {
    isChanged ||= intent.kind !== "wait";
    operation.onIntent(intent, phase);
  };
  const gather = async (): Promise<ControlPlaneHostView> => ({
    ...(await target.gather()),
    isRetry: !isChanged,
  });
  return runPlan({ ...operation, onIntent }, { ...target, gather }, steps);
}

function onHosts(
  { operation: { signal }, request }: ControlPlaneContext,
  hosts: readonly ControlPlaneHost[],
  work: (host: ControlPlaneHost) => Promise<unknown>,
): Promise<unknown> {
  const what = `update the control plane of cluster "${request.cluster.name}"`;
  return parallel(hosts, { what, where: ({ host }) => host.name, limit: maxConcurrency, signal }, work);
}

function hasDrifted({ view }: ControlPlaneHost): boolean {
  return view !== undefined && plannedChanges(controlPlanePlan, view).length > 0;
}

import { KeelsonError, throwIfAborted } from "../../../internal/errors.ts";
import type { Runner } from "../../../internal/ssh/runner.ts";
import { withHostLock } from "../../core/lease/host-lock.ts";
import type { Operation } from "../../core/host/operation.ts";
import { settleUnits } from "../../nodes/reset/settle-units.ts";
import { type Change, type HostView, perform, type Phase, type Work } from "../../core/host/view.ts";

/**
 * Phases that are planned from one set of facts and run concurrently. A phase can wait for earlier phases of its step.
 */
export type Step<View extends HostView> = readonly Phase<View>[];

/** Makes each phase also wait for the phases of the same step that `which` returns. */
export function after<View extends HostView>(
  which: (view: View) => readonly Pick<Phase, "title">[],
  phases: Step<View>,
): Step<View> {
  return phases.map((phase) => ({
    ...phase,
    after: (view) => [...(phase.after?.(view) ?? []), ...which(view)],
  }));
}

export interface PlanTarget<View extends HostView> {
  readonly host: string;
  /** Undefined for a host that does not exist yet, which can only be previewed. */
  readonly runner: Runner | undefined;
  /** Gathers fresh facts about the host and its Node. Changes nothing. */
  readonly gather: () => Promise<View>;
  /** Refreshes only the Node. @default - `gather` is used */
  readonly gatherNode?: (view: View) => Promise<View>;
  /** Throws if the host must not get these steps. */
  readonly validate: (view: View, steps: readonly Step<View>[]) => void;
}

/**
 * Runs the steps on a host. Every change to a host goes through here. After a step that changed something, facts are
 * gathered again (only the Node's, if nothing else changed) and the step must have nothing left to do. A preview lists
 * the same changes without making them.
 *
 * @returns the final view
 * @throws KeelsonError KEELSON_COMMAND_FAILED if a phase ran and its postcondition does not hold
 */
export async function runPlan<View extends HostView>(
  operation: Operation,
  target: PlanTarget<View>,
  steps: readonly Step<View>[],
): Promise<View> {
  const { runner, host } = target;
  if (operation.preview) return preview(operation, target, steps);
  if (runner === undefined) {
    throw new KeelsonError("KEELSON_INVALID_INPUT", `Cannot change ${host}: its address is unknown`, {
      fix: "Set the host's address, or check that the resource that provides it was created",
    });
  }
  const work = async (): Promise<View> => {
    let view = await target.gather();
    target.validate(view, steps);
    if (await settleUnits(runner, view.facts, operation)) view = await target.gather();
    const unverified: Step<View>[] = [];
    for (const step of steps) {
      if (!(await runStep({ operation, runner, host }, step, view))) continue;
      unverified.push(step);
      if (step.every(({ isVerifiedLater }) => isVerifiedLater === true)) continue;
      view = await gatherAgain(target, unverified, view);
      verify(host, unverified.splice(0), view);
    }
    if (unverified.length === 0) return view;
    view = await target.gather();
    verify(host, unverified, view);
    return view;
  };
  const onWaiting = (why: string): void => {
    operation.log(host, why);
  };
  return withHostLock(runner, operation.signal, work, { onWaiting });
}

/** The changes that the steps would make to a host in this state. Pure. */
export function plannedChanges<View extends HostView>(
  steps: readonly Step<View>[],
  view: View,
): readonly Change[] {
  return steps.flat().flatMap((phase) => phase.plan(view));
}

async function preview<View extends HostView>(
  operation: Operation,
  { host, runner, gather, validate }: PlanTarget<View>,
  steps: readonly Step<View>[],
): Promise<View> {
  const view = await gather();
  validate(view, steps);
  const assumed = runner === undefined ? ({ isAssumed: true } as const) : {};
  for (const { title, plan } of steps.flat())
    for (const { intent, kind } of plan(view))
      operation.onIntent({ host, what: intent, ...(kind && { kind }), ...assumed }, title);
  return view;
}

function gatherAgain<View extends HostView>(
  { gather, gatherNode }: PlanTarget<View>,
  steps: readonly Step<View>[],
  view: View,
): Promise<View> {
  const onlyNode = steps.flat().every((phase) => phase.changesOnlyNode?.(view) === true);
  return onlyNode && gatherNode ? gatherNode(view) : gather();
}

interface Executor {
  readonly operation: Operation;
  readonly runner: Runner;
  readonly host: string;
}

/**
 * All phases of a step settle before an error is thrown, so nothing keeps running unobserved. A phase whose dependency
 * failed does not start.
 */
async function runStep<View extends HostView>(
  executor: Executor,
  step: Step<View>,
  view: View,
): Promise<boolean> {
  const runs = new Map<string, Promise<boolean>>();
  for (const phase of step) {
    const earlier = (phase.after?.(view) ?? []).flatMap(({ title }) => runs.get(title) ?? []);
    const run = async (): Promise<boolean> => {
      await Promise.all(earlier);
      return runPhase(executor, phase, view);
    };
    runs.set(phase.title, run());
  }
  const outcomes = await Promise.allSettled(runs.values());
  for (const outcome of outcomes) if (outcome.status === "rejected") throw outcome.reason;
  return outcomes.some((outcome) => outcome.status === "fulfilled" && outcome.value);
}

async function runPhase<View extends HostView>(
  { operation, runner, host }: Executor,
  phase: Phase<View>,
  view: View,
): Promise<boolean> {
  const changes = phase.plan(view);
  if (changes.length === 0) return false;
  operation.onPhase?.(host, phase.title);
  const log = (line: string): void => {
    operation.log(host, line);
  };
  for (const { members, work } of inBatches(changes)) {
    for (const { intent, kind } of members) {
      throwIfAborted(operation.signal, `${intent} on ${host}`);
      operation.onIntent({ host, what: intent, ...(kind && { kind }) }, phase.title);
    }
    await work({ runner, signal: operation.signal, log });
    for (const { intent } of members) operation.onDone?.({ host, what: intent });
  }
  return true;
}

interface Batch {
  readonly members: Change[];
  work: Work;
}

/** Combines the work of consecutive changes that consist only of actions. */
function inBatches(changes: readonly Change[]): readonly Batch[] {
  const batches: Batch[] = [];
  for (const change of changes) {
    const last = batches.at(-1);
    if (last?.work.actions && change.work.actions) {
      last.members.push(change);
      last.work = perform(...last.work.actions, ...change.work.actions);
    } else batches.push({ members: [change], work: change.work });
  }
  return batches;
}

function verify<View extends HostView>(host: string, steps: readonly Step<View>[], view: View): void {
  const changes = plannedChanges(steps, view);
  if (changes.length === 0) return;
  const left = changes.flatMap(({ intent, relapse }) => (relapse === undefined ? intent : []));
  if (left.length === 0) {
    const relapses = changes.map(({ relapse }) => relapse).join("; ");
    throw new KeelsonError("KEELSON_COMMAND_FAILED", `Cannot finish configuring ${host}: ${relapses}`, {
      fix: "Check whether the host is short of CPU or memory, and read `journalctl -u kubelet` on it. Then run the same command again",
    });
  }
  throw new KeelsonError(
    "KEELSON_COMMAND_FAILED",
    `Cannot finish configuring ${host}: these changes were applied but did not take effect: "${left.join('", "')}"`,
    { fix: "Check whether something on the host reverts them, such as a configuration management tool" },
  );
}

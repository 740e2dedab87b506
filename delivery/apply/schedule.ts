import { KeelsonError } from "../../internal/errors.ts";
import type { HookBatch, HookRun } from "../plan/hook-plan.ts";
import { isFoundation } from "../../internal/kube/model/order-rules.ts";
import type { Dependencies } from "../../internal/kube/model/order.ts";
import type { Step } from "../plan/step.ts";

/** One part of an apply: either ordinary objects, or the hooks of one phase. */
export type Batch = { readonly steps: readonly Step[] } | HookBatch;

/**
 * Interleaves objects and hooks. Namespaces and CRDs come first. Each Helm release's pre hooks run before its objects
 * and its post hooks after them, and nothing starts before its dependencies, which may be hooks too.
 *
 * @throws KeelsonError KEELSON_INVALID_INPUT if the dependencies contradict the phases
 */
export function scheduleBatches(
  steps: readonly Step[],
  runs: readonly HookRun[],
  needs: Dependencies,
): readonly Batch[] {
  if (runs.length === 0) return [{ steps }];
  const tasks = tasksOf(steps, runs, needs);
  const batches: Batch[] = [];
  while (tasks.size > 0) {
    const ready = [...tasks].filter(({ after }) => !after.some((other) => tasks.has(other)));
    const turn = Math.min(...ready.map(({ priority }) => priority));
    const next = ready.filter(({ priority }) => priority === turn);
    if (next.length === 0) throw contradictionError([...tasks]);
    for (const task of next) tasks.delete(task);
    batches.push(...next.flatMap(({ hooks }) => hooks ?? []));
    batches.push({ steps: next.flatMap(({ step }) => step ?? []) });
  }
  return batches;
}

interface Task {
  readonly step?: Step;
  readonly hooks?: HookBatch;
  /** Among the tasks that can start, the lowest goes first, so that a failing pre hook stops as much as possible. */
  readonly priority: number;
  readonly after: Task[];
}

function tasksOf(steps: readonly Step[], runs: readonly HookRun[], needs: Dependencies): Set<Task> {
  const ordinary = steps.map((step): Task => ({
    step,
    priority: isFoundation(step.wanted.object) ? 0 : 2,
    after: [],
  }));
  const phases = runs.map(({ keys, pre, post }): { keys: ReadonlySet<string>; pre: Task; post: Task } => ({
    keys,
    pre: { hooks: pre, priority: 1, after: [] },
    post: { hooks: post, priority: 3, after: [] },
  }));
  const tasks = [...ordinary, ...phases.flatMap(({ pre, post }) => [pre, post])];
  // A hook of both phases counts as done after the later one.
  const byKey = new Map(tasks.flatMap((task) => objectsOf(task).map(({ key }) => [key, task] as const)));
  for (const task of tasks) {
    const others = objectsOf(task).flatMap(({ object }) =>
      needs(object).flatMap((key) => byKey.get(key) ?? []),
    );
    task.after.push(...others.filter((other) => other !== task));
  }
  for (const { keys, pre, post } of phases) {
    const own = ordinary.filter(({ step, priority }) => priority > 0 && keys.has(step?.wanted.key ?? ""));
    const [beforePre, afterPost] = [closureOf(pre), own.filter((task) => closureOf(task).has(post))];
    for (const task of own) if (!beforePre.has(task)) task.after.push(pre);
    post.after.push(pre, ...own.filter((task) => !afterPost.includes(task)));
  }
  return new Set(tasks);
}

function objectsOf({ step, hooks }: Task): HookBatch["hooks"] {
  return step === undefined ? (hooks?.hooks ?? []) : [step.wanted];
}

function closureOf(task: Task): ReadonlySet<Task> {
  const found = new Set(task.after);
  for (const { after } of found) for (const other of after) found.add(other);
  return found;
}

function contradictionError(tasks: readonly Task[]): KeelsonError {
  const hooks = new Set(tasks.flatMap(({ hooks }) => hooks?.hooks ?? []).map(({ key }) => key));
  return new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot order the Helm hooks ${[...hooks].join(", ")}: their dependencies contradict their phases`,
    { fix: "Remove the dependency that makes a hook wait for something that comes after it" },
  );
}

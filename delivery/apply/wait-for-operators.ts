import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { hasCompletedRollout, rolloutOf } from "../../internal/kube/model/readiness-rollout.ts";
import { findInstalledOperator } from "./installed-operator.ts";
import { findLive } from "../inventory/live-state.ts";
import { keyOf } from "../../internal/kube/model/object-id.ts";
import {
  findOperators,
  isOperatorWorkload,
  type Operator,
} from "../../internal/kube/model/order-operators.ts";
import type { Dependencies } from "../../internal/kube/model/order.ts";
import type { Step } from "../plan/step.ts";
import { poll } from "../health/poll.ts";
import type { Session } from "../api/session.ts";
import { readStatuses } from "../health/lost-nodes.ts";
import type { AwaitedObjects } from "./awaited-objects.ts";
import { releaseFailedError } from "../health/wait-until-ready.ts";

/** How long to wait for the rollout of another app's operator while some of its pods serve. It may never finish. */
const servingOperatorMs = 10_000;

export interface OperatorOptions {
  readonly awaited: AwaitedObjects;
  /** The app's order, which lacks an operator that the app declares to come after the resource. */
  readonly needs: Dependencies;
  /** Whether an operator that does not become ready is an error rather than a warning. */
  readonly waits: boolean;
  /** How long to wait for a webhook and, with `waits`, for a controller, in milliseconds. */
  readonly timeoutMs: number;
  /** How long to wait for a controller without `waits`. It finds a resource that came too early, but a webhook does not. */
  readonly briefTimeoutMs: number;
}

/** Holds back the custom resources of one apply until their operators are ready, which may belong to another set. */
export class OperatorGate {
  readonly #session: Session;
  readonly #options: OperatorOptions;
  readonly #own: ReadonlyMap<string, Operator>;
  readonly #installed = new Map<string, Operator | undefined>();
  /** The keys of the workloads that need no more waiting. */
  readonly #passed = new Set<string>();

  constructor(session: Session, objects: readonly KubeObject[], options: OperatorOptions) {
    this.#session = session;
    this.#options = options;
    this.#own = findOperators(objects);
  }

  /**
   * Yields the steps of a stage in groups, each as soon as its operators are ready.
   *
   * @throws KeelsonError KEELSON_API_UNAVAILABLE and, with `waits`, KEELSON_RELEASE_FAILED and KEELSON_TIMEOUT
   */
  async *admit(steps: readonly Step[]): AsyncGenerator<readonly Step[]> {
    const held = new Map<Step, readonly AwaitedWorkload[]>();
    for (const step of steps) {
      const isChanged = !step.isUpToDate && step.drift === undefined;
      held.set(step, isChanged ? await this.#awaitedBy(step.wanted.object) : []);
    }
    const began = performance.now();
    const free = (): readonly Step[] =>
      [...held].flatMap(([step, awaited]) =>
        awaited.every(({ key }) => this.#passed.has(key)) ? [step] : [],
      );
    while (held.size > 0) {
      if (free().length === 0) await this.#waitForAny([...held.values()].flat(), began);
      const next = free();
      for (const step of next) held.delete(step);
      if (next.length > 0) yield next;
    }
  }

  async #awaitedBy(resource: KubeObject): Promise<readonly AwaitedWorkload[]> {
    const own = this.#own.get(keyOf(resource));
    const operator = own ?? (await this.#installedOperator(resource));
    if (operator === undefined) return [];
    const { awaited, needs, waits, timeoutMs, briefTimeoutMs } = this.#options;
    return [...new Set([...operator.controllers, ...operator.webhooks])]
      .filter(
        (each) => isOperatorWorkload(each) && (own === undefined || needs(resource).includes(keyOf(each))),
      )
      .filter((workload) => awaited.includes(workload))
      .map((workload) => ({
        key: keyOf(workload),
        workload,
        isOwn: own !== undefined,
        isRequired: waits && own !== undefined,
        limitMs: waits
          ? Infinity
          : operator.webhooks.includes(workload)
            ? timeoutMs
            : Math.min(briefTimeoutMs, timeoutMs),
      }));
  }

  async #installedOperator(resource: KubeObject): Promise<Operator | undefined> {
    const kind = `${resource.apiVersion} ${resource.kind}`;
    if (!this.#installed.has(kind))
      this.#installed.set(kind, await findInstalledOperator(this.#session, resource));
    return this.#installed.get(kind);
  }

  async #waitForAny(all: readonly AwaitedWorkload[], began: number): Promise<void> {
    const pending = new Map(all.filter(({ key }) => !this.#passed.has(key)).map((each) => [each.key, each]));
    const { waits, timeoutMs } = this.#options;
    await poll(this.#session, {
      what: `${[...pending.values()].map(({ workload }) => nameOf(workload)).join(", ")} to become ready (custom resources depend on their operator)`,
      // Without `waits`, each workload's own limit ends the wait first.
      deadlineMs: waits ? timeoutMs : timeoutMs + 60_000,
      check: async () => {
        const reasons: string[] = [];
        for (const awaited of pending.values()) {
          const reason = await this.#check(awaited, performance.now() - began);
          if (reason === undefined) this.#passed.add(awaited.key);
          else reasons.push(`${nameOf(awaited.workload)}: ${reason}`);
        }
        return reasons.length < pending.size ? [] : reasons;
      },
    });
  }

  /** Returns the reason to keep waiting for a workload. */
  async #check(operator: AwaitedWorkload, waitedMs: number): Promise<string | undefined> {
    const { key, workload, isRequired } = operator;
    const live = await findLive(this.#session, workload);
    if (live === undefined) return isRequired ? "it does not exist" : undefined;
    const statusOfLive = await readStatuses(this.#session, [live]);
    const { status, message } = statusOfLive(live);
    if (isRequired) this.#options.awaited.observe(workload, { status, message });
    if (status === "Current") return undefined;
    if (isRequired && status === "Failed") throw releaseFailedError(this.#session, workload, message);
    if (isRequired || (status === "InProgress" && waitedMs < rolloutLimitMs(operator, live))) return message;
    this.#session.emit({
      type: "warning",
      object: key,
      message: `this operator is not ready (${this.#session.mask(message)}), so its custom resources may be rejected or stay without effect`,
    });
    return undefined;
  }
}

/** How long to wait for an operator that need not become ready. */
function rolloutLimitMs({ isOwn, limitMs }: AwaitedWorkload, live: KubeObject): number {
  const { isObserved, ready } = rolloutOf(live);
  if (isObserved && hasCompletedRollout(live)) return 0;
  return !isOwn && ready > 0 ? Math.min(limitMs, servingOperatorMs) : limitMs;
}

/** A Deployment or StatefulSet that a custom resource waits for. */
interface AwaitedWorkload {
  readonly key: string;
  readonly workload: KubeObject;
  /** Whether it is part of the same app. */
  readonly isOwn: boolean;
  /** Whether it must become ready. Otherwise it is waited for only while it is being installed or upgraded. */
  readonly isRequired: boolean;
  readonly limitMs: number;
}

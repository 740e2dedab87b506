import { keyOf } from "../../internal/kube/model/object-id.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { planTransition, type Transition } from "../../internal/kube/model/transition.ts";
import { type Applied, type ApplyContext, applyOne } from "./apply-batches.ts";
import { markObject } from "../inventory/desired.ts";
import { appliedDigest } from "../inventory/digest.ts";
import type { Leftover } from "../deletion/leftovers.ts";
import type { Plan } from "../plan/plan.ts";
import { waitForOldPods } from "../health/pods.ts";
import { prune, type PruneOptions } from "../deletion/prune.ts";
import { sendObject } from "../api/send.ts";
import type { Session } from "../api/session.ts";
import type { Step } from "../plan/step.ts";
import { waitUntilReady } from "../health/wait-until-ready.ts";

const none: Transition = { lifted: [], temporary: [], awaited: [], deferred: [] };

/** Takes the steps of a transition before and after a set's objects are applied. Most releases have none. */
export class Rollout {
  readonly #session: Session;
  readonly #context: ApplyContext & PruneOptions;
  readonly #steps: readonly Step[];
  readonly #transition: Transition;
  readonly #leftovers: Map<string, Leftover>;

  constructor(session: Session, { steps, leftovers }: Plan, context: ApplyContext & PruneOptions) {
    const changes = [
      ...steps.map(({ wanted, live }) => ({
        before: live,
        after: wanted.object,
        isChanged: live === undefined || appliedDigest(live) !== wanted.digest,
      })),
      ...leftovers.flatMap(({ object, stays }) =>
        stays ? [] : [{ before: object, after: undefined, isChanged: true }],
      ),
    ];
    this.#session = session;
    this.#context = context;
    this.#steps = steps;
    this.#transition = planTransition(changes) ?? none;
    this.#leftovers = new Map(leftovers.map((each) => [keyOf(each.object), each]));
  }

  /** They are members of the set, so that the next run or a removal deletes those of an interrupted run. */
  get temporary(): readonly KubeObject[] {
    return this.#transition.temporary;
  }

  /** What is left to prune after `finish`. */
  get leftovers(): readonly Leftover[] {
    return [...this.#leftovers.values()];
  }

  /** Whether `finish` applies a step. */
  defers({ wanted }: Step): boolean {
    return this.#transition.deferred.includes(wanted.object);
  }

  /** Creates the temporary policies, and deletes the restrictions that the new pods would not meet. */
  async start(): Promise<readonly Applied[]> {
    const { inventory, manager } = this.#context;
    for (const policy of this.temporary) {
      const { key, object } = markObject(policy, inventory);
      this.#leftovers.set(key, {
        object: await sendObject(this.#session, object, { manager, force: true }),
        stays: false,
      });
    }
    const { lifted } = this.#transition;
    for (const object of lifted) this.#leftovers.delete(keyOf(object));
    return (
      await prune(
        this.#session,
        lifted.map((object) => ({ object, stays: false })),
        this.#context,
      )
    ).objects;
  }

  /** Waits until the new pods have replaced the old ones, even without `wait`, and then applies the deferred steps. */
  async finish(): Promise<readonly Applied[]> {
    const { awaited } = this.#transition;
    if (awaited.length === 0) return [];
    await waitUntilReady(this.#session, awaited, this.#context);
    await waitForOldPods(this.#session, awaited, this.#context.timeoutMs);
    const applied: Applied[] = [];
    for (const step of this.#steps.filter((each) => this.defers(each)))
      applied.push(await applyOne(this.#session, step, this.#context));
    return applied;
  }

  /** Leaves out the objects that existed only during this run. */
  withoutTemporary(pruned: readonly Applied[]): readonly Applied[] {
    const keys = new Set(this.temporary.map(keyOf));
    return pruned.filter(({ object }) => !keys.has(object));
  }
}

import { without } from "../../internal/kube/model/fields.ts";
import { isJob, ttlField } from "../../internal/kube/model/job.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import { dependenciesOf } from "../../internal/kube/model/order.ts";
import type { FinishedJob } from "../inventory/apply-set.ts";
import { preserveIgnoredFields } from "../plan/ignored-fields.ts";
import { expires, isFinished } from "../plan/job-plan.ts";
import { revisionOf } from "../jobs.ts";
import { findLive } from "../inventory/live-state.ts";
import { sendObject } from "../api/send.ts";
import type { Session } from "../api/session.ts";
import type { Step } from "../plan/step.ts";
import { isExemptFromWait } from "../health/wait-until-ready.ts";

/**
 * The Jobs whose result an apply waits for. A Job that expires takes its result with it, so it gets its TTL only once the
 * inventory has recorded its success.
 */
export class AwaitedJobs {
  readonly #steps: readonly Step[];
  readonly #awaited: ReadonlySet<Step>;

  constructor(steps: readonly Step[], waitsForAll: boolean) {
    const needed = new Set(steps.flatMap(({ wanted }) => dependenciesOf(wanted.object)));
    const isAwaited = ({ wanted: { key, object }, drift }: Step): boolean =>
      isJob(object) && !isExemptFromWait(object) && drift === undefined && (waitsForAll || needed.has(key));
    this.#steps = steps;
    this.#awaited = new Set(steps.filter(isAwaited));
  }

  /** All steps, without the TTLs that must wait. */
  withoutExpiry(): readonly Step[] {
    return this.#steps.map((step) => {
      if (!this.#expiresLater(step)) return step;
      return {
        ...step,
        wanted: { ...step.wanted, object: without(step.wanted.object, ttlField) as KubeObject },
      };
    });
  }

  /**
   * The Jobs that must not run again after a complete apply. One that expires while nothing waits for it leaves no result,
   * so it counts as finished unless a later run sees it fail.
   */
  finished(): ReadonlyMap<string, FinishedJob> {
    const finished = this.#steps.filter(
      (step) =>
        isFinished(step) ||
        this.#awaited.has(step) ||
        (expires(step.wanted.object) && step.drift === undefined),
    );
    return new Map(
      finished.map(({ wanted: { key, object, digest } }) => [key, { revision: revisionOf(object), digest }]),
    );
  }

  /** Sets the TTLs that `withoutExpiry` has left out. */
  async startExpiry(session: Session, manager: string): Promise<void> {
    for (const { wanted, ignoredPaths: paths } of this.#steps.filter((step) => this.#expiresLater(step))) {
      const live = await findLive(session, wanted.object);
      const object = preserveIgnoredFields(wanted.object, live, { paths, manager });
      if (live !== undefined) await sendObject(session, object, { manager, force: true });
    }
  }

  #expiresLater(step: Step): boolean {
    return this.#awaited.has(step) && expires(step.wanted.object) && !step.isUpToDate;
  }
}

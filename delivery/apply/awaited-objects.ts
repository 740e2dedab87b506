import { KeelsonError, messageOf } from "../../internal/errors.ts";
import { isJob } from "../../internal/kube/model/job.ts";
import { describeCommand, keyOf, kindOf } from "../../internal/kube/model/object-id.ts";
import { referencesOf } from "../../internal/kube/model/object-references.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import type { ObjectStatus } from "../../internal/kube/model/readiness-rules.ts";
import { statusOf } from "../../internal/kube/model/readiness.ts";
import type { Action, Session } from "../api/session.ts";
import { isNotTerminating } from "../deletion/data-loss.ts";
import { readStatuses } from "../health/lost-nodes.ts";
import { evaluateSetHealth, illHealthWarning } from "../health/set-health.ts";
import { isExemptFromWait, type WaitObserver } from "../health/wait-until-ready.ts";
import { readParent, type Unverified } from "../inventory/apply-set.ts";
import { appliedDigest, shortId } from "../inventory/digest.ts";
import { type LiveState, readParentOf } from "../inventory/live-state.ts";
import { type SetOwner, writeParent } from "../inventory/parent.ts";
import { isFinished } from "../plan/job-plan.ts";
import type { PreparedApply } from "../plan/prepare.ts";
import type { Step } from "../plan/step.ts";

/**
 * Decides which objects an apply waits for: those that it changes or repairs, those that no run has seen ready since their
 * last change, and those that were ready before it, which it must not break. Other ill health is not the release's doing.
 */
export class AwaitedObjects implements WaitObserver {
  readonly #session: Session;
  readonly #steps: readonly Step[];
  readonly #unverified = new Map<string, Unverified>();
  /** The live objects that are not waited for, by key. */
  readonly #degraded = new Map<string, KubeObject>();
  /** The keys of the objects that were not ready at their last check. */
  readonly #unready = new Set<string>();
  #checksOnce: boolean;

  constructor(session: Session, { steps, seen, earlyDeletions }: PreparedApply, isRetry: boolean) {
    this.#session = session;
    this.#steps = steps.filter((step) => !isFinished(step));
    // An early deletion may be the repair of a failed object, which then needs time.
    this.#checksOnce = isRetry && !earlyDeletions.some(({ object }) => isNotTerminating(object));
    const isUnrecorded = hasUnrecordedChanges(seen);
    // A restriction that the release deletes may be the cause of any ill health.
    const liftsRestriction = earlyDeletions.some(({ reason }) => reason === "restriction");
    const isLeftOut = (live: KubeObject): boolean => isDegraded(live) && !liftsRestriction;
    const created = this.#steps.flatMap(({ live, wanted }) => (live === undefined ? [wanted.object] : []));
    const isAffected = (step: Step, live: KubeObject): boolean =>
      isChanged(step) || isUnrecorded || isRepairedBy(created, live);
    const hasChanges = this.#steps.some(isChanged);
    for (const step of this.#steps) {
      const { live, wanted } = step;
      const id = shortId(wanted.key);
      const recorded = seen.record.unverified?.get(id);
      if (live === undefined || isAffected(step, live)) {
        // What has no spec is ready as soon as it exists.
        if ("spec" in wanted.object) this.#unverified.set(id, "changed");
      } else if (recorded === undefined) {
        if (isLeftOut(live)) this.#degraded.set(wanted.key, live);
      } else if (!hasChanges || statusOf(live).status !== "Current") {
        // An apply without changes leaves the inventory as it is.
        this.#unverified.set(id, recorded);
      }
    }
  }

  /** What the inventory must record now. */
  get unverified(): ReadonlyMap<string, Unverified> {
    return new Map(this.#unverified);
  }

  /** All objects that must be ready at the end. */
  get objects(): readonly KubeObject[] {
    return this.#steps.map(({ wanted }) => wanted.object).filter((object) => this.includes(object));
  }

  /** Whether the apply leaves out an object that was unready before it. */
  get hasDegraded(): boolean {
    return this.#degraded.size > 0;
  }

  /** Whether the apply waits for an object. */
  includes(object: KubeObject): boolean {
    return !this.#degraded.has(keyOf(object));
  }

  /** Takes note of a step. Any change may be the repair of a failed object, which then needs time. */
  applied(key: string, action: Action): void {
    if (action === "unchanged" || action === "drifted") return;
    this.#degraded.delete(key);
    this.#checksOnce = false;
  }

  /** Whether the apply repeats one that did not succeed, and has changed nothing so far. */
  get isRepeated(): boolean {
    return this.#checksOnce;
  }

  isCheckedOnce(object: KubeObject): boolean {
    return this.#checksOnce && this.#unverified.get(shortId(keyOf(object))) === "failed";
  }

  observe(object: KubeObject, { status, message }: ObjectStatus): void {
    const key = keyOf(object);
    if (status === "Current") {
      this.#unready.delete(key);
      this.#unverified.delete(shortId(key));
      return;
    }
    this.#unready.add(key);
    if (!this.isCheckedOnce(object)) return;
    throw new KeelsonError(
      "KEELSON_RELEASE_FAILED",
      `Cannot complete the release on cluster "${this.#session.cluster}": ${nameOf(object)} is still not ready: ${this.#session.mask(message)}`,
      {
        fix: `Run \`${describeCommand(object)}\` to find the cause. If it only needs more time, run the same command again later`,
      },
    );
  }

  /** Names the objects that are not waited for in one warning. */
  async warn(): Promise<void> {
    const degraded = [...this.#degraded.values()];
    const statusOfLive = await readStatuses(this.#session, degraded);
    const warning = illHealthWarning(
      degraded.map((live) => ({ object: keyOf(live), ...statusOfLive(live) })),
    );
    if (warning !== undefined)
      this.#session.emit({ type: "warning", ...warning, message: this.#session.mask(warning.message) });
  }

  /** Records the objects whose wait has ended with this error. An interrupted wait has no result, and is resumed. */
  async recordFailure(owner: SetOwner, error: unknown): Promise<void> {
    const hasResult =
      KeelsonError.is(error) && ["KEELSON_TIMEOUT", "KEELSON_RELEASE_FAILED"].includes(error.code);
    if (!hasResult || this.#unready.size === 0) return;
    for (const key of this.#unready) this.#unverified.set(shortId(key), "failed");
    const { inventory } = owner;
    try {
      const before = await readParentOf(this.#session, inventory);
      const record = { ...readParent(inventory, before), unverified: this.unverified };
      if (before !== undefined) await writeParent(this.#session, owner, { record, before });
    } catch (cause) {
      // The release's own error matters more.
      const message = `the failure was not recorded, so the next run waits again: ${messageOf(cause)}`;
      this.#session.emit({
        type: "warning",
        object: `Secret ${inventory.namespace}/${inventory.name}`,
        message,
      });
    }
  }
}

function isChanged({ live, wanted }: Step): boolean {
  return live === undefined || appliedDigest(live) !== wanted.digest;
}

/** A Job has a result instead of health. */
function isDegraded(live: KubeObject): boolean {
  return !isJob(live) && !isExemptFromWait(live) && statusOf(live).status !== "Current";
}

/**
 * Whether an unready object uses a new one, as a workload does its lost claim, which the next pod restores. A failure
 * from before the run would end the wait at once. A Service holds up no pod, and looks like its `serviceAccountName`.
 */
function isRepairedBy(created: readonly KubeObject[], live: KubeObject): boolean {
  if (!isDegraded(live) || statusOf(live).status === "Failed") return false;
  return created.filter((each) => kindOf(each) !== "Service").some(referencesOf(live));
}

/** keelson 0.4 and earlier did not record which objects a failed release had changed. */
function hasUnrecordedChanges({ record, members }: LiveState): boolean {
  const { release } = evaluateSetHealth([...members.values()], record.release, statusOf, record.jobs);
  return record.unverified === undefined && release !== record.release;
}

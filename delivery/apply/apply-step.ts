import { KeelsonError } from "../../internal/errors.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { diffObjects } from "../diff.ts";
import { appliedDigest } from "../inventory/digest.ts";
import { valueAt } from "../../internal/kube/model/fields.ts";
import { waitForDeletion } from "../health/wait-for-deletion.ts";
import { preserveIgnoredFields } from "../plan/ignored-fields.ts";
import { ownMetadataPaths, type Rules } from "../plan/plan.ts";
import { retry } from "../../internal/waiting/retry.ts";
import { findLive } from "../inventory/live-state.ts";
import { dropManagers, installers, renameManager } from "../field-ownership/field-managers.ts";
import { formerSetManagers } from "../field-ownership/former-sets.ts";
import { ConflictError } from "../api/send.ts";
import { sendOver } from "../field-ownership/send-over.ts";
import type { Action, Session } from "../api/session.ts";
import { describeCommand } from "../../internal/kube/model/object-id.ts";
import type { Step } from "../plan/step.ts";
import { deleteAndWait } from "../jobs.ts";
import { unblockWorkload } from "./unblock-workload.ts";

const maxRereads = 3;

export interface StepOptions {
  readonly rules: Rules;
  /** How long to wait for a terminating object to disappear, in milliseconds. */
  readonly briefTimeoutMs: number;
  /** How long a Job that is replaced may take to finish, in milliseconds. */
  readonly timeoutMs: number;
  /** Runs once an object has been written, before anything waits for it. */
  readonly onApplied?: (key: string) => Promise<void>;
}

/** Applies one step of a plan and returns what happened to the object. */
export async function applyStep(session: Session, step: Step, options: StepOptions): Promise<Action> {
  const { wanted } = step;
  if (step.drift !== undefined) {
    session.emit({ type: "object", object: wanted.key, action: "drifted", changes: step.drift });
    return "drifted";
  }
  for (const obsolete of step.deleteFirst) await deleteAndWait(session, obsolete, options.timeoutMs);
  if (step.isUpToDate) {
    // An interrupted run may have applied it.
    if (step.live !== undefined) await unblockWorkload(session, step.live, options.briefTimeoutMs);
    session.emit({ type: "object", object: wanted.key, action: "unchanged", changes: [] });
    return "unchanged";
  }
  const current = await waitIfTerminating(session, step, options.briefTimeoutMs);
  const { live, after } = await sendStep(session, current, options.rules);
  if (step.manager !== options.rules.manager)
    await renameManager(session, after, step.manager, options.rules.manager);
  if (step.isAdopted && live !== undefined)
    await dropManagers(session, after, [...installers, ...formerSetManagers(live, options.rules.manager)]);
  await options.onApplied?.(wanted.key);
  await unblockWorkload(session, after, options.briefTimeoutMs);
  const changes = diffObjects(live, after, { ignore: ownMetadataPaths });
  const action = actionOf(live, after, {
    wasApplied: isApplied(live, step),
    isDifferent: changes.length > 0,
  });
  session.emit({ type: "object", object: wanted.key, action, changes });
  return action;
}

/** Changes to a terminating object would be deleted with it, so this waits until the object can be created again. */
async function waitIfTerminating(session: Session, step: Step, briefTimeoutMs: number): Promise<Step> {
  const { live } = step;
  if (live?.metadata.deletionTimestamp === undefined) return step;
  if (await waitForDeletion(session, live, briefTimeoutMs)) return { ...step, live: undefined };
  const finalizers = live.metadata.finalizers?.join(", ") ?? "";
  throw new KeelsonError(
    "KEELSON_TIMEOUT",
    `Cannot apply ${nameOf(live)} on cluster "${session.cluster}": the existing object is still terminating${finalizers && ` (finalizers: ${finalizers})`}`,
    {
      fix: `Run \`${describeCommand(live)}\` to see what blocks its deletion, then run the same command again`,
    },
  );
}

interface Sent {
  readonly live: KubeObject | undefined;
  readonly after: KubeObject;
}

/**
 * An ignored field is sent with its live value as long as keelson is its only manager. If the value changes in the
 * meantime, the apply conflicts: the object is then read again, and the field is left to its new manager.
 */
function sendStep(session: Session, step: Step, { revertsEdits }: Rules): Promise<Sent> {
  const { wanted, ignoredPaths, force, manager, added } = step;
  let { live } = step;
  let [isHeld, takesOver] = [false, false];
  return retry({
    what: `apply ${wanted.key}`,
    signal: session.signal,
    attempt: async () => {
      const object = preserveIgnoredFields(wanted.object, live, { paths: ignoredPaths, manager });
      isHeld =
        !takesOver && live !== undefined && ignoredPaths.some((path) => valueAt(object, path) !== undefined);
      const options = { manager, revertsEdits, force: force && !isHeld, isExpected: wanted.isExpected };
      return { live, after: await sendOver(session, { object, live, added }, options) };
    },
    pauseAfter: async (error, attempts) => {
      if (!(error instanceof ConflictError) || !isHeld || attempts > maxRereads) return undefined;
      const moved = error.conflicts.some(({ field }) => ignoredPaths.includes(field.replace(/^\./u, "")));
      if (moved) live = await findLive(session, wanted.object);
      else takesOver = force;
      return moved || force ? 0 : undefined;
    },
  });
}

function isApplied(live: KubeObject | undefined, { wanted }: Step): boolean {
  return live !== undefined && appliedDigest(live) === wanted.digest;
}

function actionOf(
  live: KubeObject | undefined,
  after: KubeObject,
  { wasApplied, isDifferent }: { readonly wasApplied: boolean; readonly isDifferent: boolean },
): Action {
  if (live === undefined || live.metadata.uid !== after.metadata.uid) return "created";
  if (live.metadata.resourceVersion === after.metadata.resourceVersion) return "unchanged";
  if (!wasApplied) return "changed";
  // The resourceVersion also changes when a controller writes the status, which is not a correction.
  return isDifferent ? "corrected" : "unchanged";
}

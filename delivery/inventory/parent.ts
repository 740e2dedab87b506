import { KeelsonError } from "../../internal/errors.ts";
import { hasStatus } from "../../internal/kube/errors.ts";
import type { KubeObject } from "../../internal/kube/model/object.ts";
import {
  type Inventory,
  isSameRecord,
  isWrittenBy,
  parentObject,
  readParent,
  type SetRecord,
} from "./apply-set.ts";
import { earlierRunsAfter } from "./earlier-runs.ts";
import { readParentOf } from "./live-state.ts";
import { Secret } from "../../internal/kube/model/kinds.ts";
import { type Session } from "../api/session.ts";
import { recordedOwner, type StackOwner } from "./stack-owner.ts";

/** A set and its field manager. */
export interface SetOwner {
  readonly inventory: Inventory;
  readonly manager: string;
  /** @default - the parent keeps the owner that it records */
  readonly stack?: StackOwner | undefined;
}

interface ParentUpdate {
  readonly record: SetRecord;
  /** The parent as it was read. */
  readonly before: KubeObject | undefined;
}

/**
 * Writes the parent Secret of a set unless it already has this record, and returns it. The write fails if the parent
 * has changed since it was read. A missing parent is created with POST, so that only one of two concurrent first runs
 * succeeds.
 *
 * @throws KeelsonError KEELSON_LOCKED if another run has changed it, KEELSON_INVALID_INPUT if its namespace is missing
 */
export async function writeParent(
  session: Session,
  owner: SetOwner,
  update: ParentUpdate,
): Promise<KubeObject> {
  const { inventory } = owner;
  const { before } = update;
  if (hasRecord(owner, before, update)) return before;
  try {
    return await sendParent(session, owner, update);
  } catch (error) {
    if (hasStatus(error, 404)) throw missingNamespaceError(session, inventory);
    if (!hasStatus(error, 409)) throw error;
    // The conflict may come from this run's own earlier attempt, whose response was lost.
    const now = await readParentOf(session, inventory);
    if (hasRecord(owner, now, update) && isWrittenBy(now, session.run)) return now;
    throw lockedError(session, inventory, error);
  }
}

function hasRecord(
  { inventory, stack }: SetOwner,
  parent: KubeObject | undefined,
  { record }: ParentUpdate,
): parent is KubeObject {
  const recorded = recordedOwner(parent);
  if (stack !== undefined && (recorded?.stack !== stack.stack || recorded.id !== stack.id)) return false;
  return parent !== undefined && isSameRecord(readParent(inventory, parent), record);
}

function sendParent(
  session: Session,
  { inventory, manager, stack }: SetOwner,
  { record, before }: ParentUpdate,
): Promise<KubeObject> {
  const whole = { ...record, earlierRuns: earlierRunsAfter(readParent(inventory, before), record) };
  const body = parentObject(inventory, whole, {
    run: session.run,
    stack: stack ?? recordedOwner(before),
    resourceVersion: before?.metadata.resourceVersion,
  });
  // Safe to retry: only one attempt can succeed, and this run recognises its own write.
  const options = { fieldManager: manager, isRepeatable: true };
  return before === undefined
    ? session.api.create(Secret, body, options)
    : session.api.apply(Secret, body, { ...options, force: true });
}

function lockedError({ cluster }: Session, { namespace, name }: Inventory, cause: unknown): KeelsonError {
  return new KeelsonError(
    "KEELSON_LOCKED",
    `Cannot update inventory Secret "${namespace}/${name}" on cluster "${cluster}", which tracks the app's objects: another run is changing the same app`,
    { fix: "Wait for the other run to finish, then run the same command again", cause },
  );
}

function missingNamespaceError({ cluster }: Session, { namespace, name }: Inventory): KeelsonError {
  return new KeelsonError(
    "KEELSON_INVALID_INPUT",
    `Cannot create inventory Secret "${namespace}/${name}" on cluster "${cluster}" to track the app's objects: namespace "${namespace}" does not exist`,
    { fix: `Add the Namespace to the app, or run \`kubectl create namespace ${namespace}\`` },
  );
}

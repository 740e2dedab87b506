import { hasStatus } from "../../internal/kube/errors.ts";
import { type KubeObject, nameOf } from "../../internal/kube/model/object.ts";
import { isRecord } from "../../internal/validation/is-record.ts";
import { takeAddedFields, withoutAddedFields } from "./added-fields.ts";
import { dropManagers, isKubectl } from "./field-managers.ts";
import { type Field, text, valueAt, without } from "../../internal/kube/model/fields.ts";
import { formerSetManagers } from "./former-sets.ts";
import { retryOnConflict } from "../api/retry-on-conflict.ts";
import {
  ConflictError,
  type FieldConflict,
  RefusedError,
  sendObject,
  type SendOptions,
} from "../api/send.ts";
import { updateManager } from "../inventory/apply-set.ts";
import type { Session } from "../api/session.ts";
import { findSameObject } from "../health/wait-for-deletion.ts";

/** These own fields of a set's object only if an older keelson adopted it, or if a run was interrupted. */
const formerManagers = ["helm", updateManager];
const strategies = ["spec.strategy.rollingUpdate", "spec.updateStrategy.rollingUpdate"];

/** A manifest, and what it is applied over. */
interface Change {
  readonly object: KubeObject;
  readonly live: KubeObject | undefined;
  /** The fields to remove, from `findAddedFields`. @default - none */
  readonly added?: Field | undefined;
}

/**
 * Applies a manifest over a live object. Server-side apply cannot remove what the set does not own: the defaults of a
 * former update strategy, or a port whose number was edited by hand. If the API server rejects the result for that
 * reason, an ordinary update corrects the object first.
 *
 * @throws the errors of `sendObject`
 */
export async function sendOver(
  session: Session,
  { object, live, added }: Change,
  options: SendOptions,
): Promise<KubeObject> {
  if (live !== undefined && added !== undefined) {
    if (options.dryRun === true)
      return withoutAddedFields(await sendOver(session, { object, live }, options), added);
    await takeAddedFields(session, live, added, options.manager);
  }
  try {
    return await sendObject(session, object, options);
  } catch (error) {
    if (live === undefined) throw error;
    const former = [...formerManagers, ...formerSetManagers(live, options.manager)];
    if (!isSettledByForce(error, { former, scalers: scalersOf(live) }, options)) {
      if (!needsUpdate(error, object, options)) throw error;
      const updated = await update(session, { object, live, error }, options);
      if (options.dryRun === true) return updated;
    }
    const after = await sendOver(session, { object, live: undefined }, { ...options, force: true });
    if (options.dryRun !== true) await dropManagers(session, after, former);
    return after;
  }
}

/** The replicas of an autoscaler's target are never sent, so the autoscaler that still owns them here is gone. */
function isSettledByForce(
  error: unknown,
  { former, scalers }: Readonly<Record<"former" | "scalers", readonly string[]>>,
  { revertsEdits = false }: SendOptions,
): boolean {
  const yields = ({ field, owner }: FieldConflict): boolean =>
    former.includes(owner) ||
    (field === ".spec.replicas" && scalers.includes(owner)) ||
    (revertsEdits && isKubectl(owner));
  return error instanceof ConflictError && error.conflicts.every(yields);
}

/** Managed clusters run the autoscaler's controller under other names than `kube-controller-manager`. */
function scalersOf({ metadata: { managedFields = [] } }: KubeObject): readonly string[] {
  return managedFields.flatMap(({ manager, subresource }) =>
    subresource === "scale" && !manager.startsWith("kubectl") ? [manager] : [],
  );
}

/** The API server reports conflicts before it validates, so the update overrides no owner that the apply would not. */
function needsUpdate(error: unknown, object: KubeObject, { force }: SendOptions): error is RefusedError {
  if (!(error instanceof RefusedError) || error.status !== 422 || error.causes.length === 0) return false;
  return error.causes.every(({ field, reason }) =>
    strategies.includes(field)
      ? valueAt(object, field) === undefined
      : force && reason === "FieldValueDuplicate" && /\.ports\[\d+\]\.name$/u.test(field),
  );
}

async function update(
  session: Session,
  { object, live, error }: { object: KubeObject; live: KubeObject; error: RefusedError },
  { dryRun = false }: SendOptions,
): Promise<KubeObject> {
  const obsolete = error.causes.map(({ field }) => field).filter((field) => strategies.includes(field));
  const send = async (): Promise<KubeObject> => {
    const current = await findSameObject(session, live);
    if (current === undefined) throw error;
    // The metadata is left to the apply, so that an interrupted run does not look finished.
    const merged = { ...current, spec: overlay(current["spec"], object["spec"]) };
    const body = { ...obsolete.reduce(without, merged), metadata: current.metadata };
    const kind = await session.paths.resourceOf(object, session.signal);
    return session.api.replace(kind, body, { fieldManager: updateManager, dryRun });
  };
  return retryOnConflict(session, `update ${nameOf(object)}`, send).catch((failure: unknown) => {
    if (hasStatus(failure, 422)) throw error;
    throw failure;
  });
}

/** The live value with the manifest's values on top. List items are matched by name. */
function overlay(live: unknown, sent: unknown): unknown {
  if (isRecord(live) && isRecord(sent)) {
    const entries = Object.entries(sent).map(([name, value]) => [name, overlay(live[name], value)] as const);
    return { ...live, ...Object.fromEntries(entries) };
  }
  if (!isNamedList(live) || !isNamedList(sent)) return sent;
  const twinIn = (list: readonly unknown[], item: unknown): unknown =>
    list.find((other) => text(other, "name") === text(item, "name"));
  return [
    ...sent.map((item) => overlay(twinIn(live, item), item)),
    ...live.filter((item) => twinIn(sent, item) === undefined),
  ];
}

function isNamedList(value: unknown): value is readonly unknown[] {
  return Array.isArray(value) && value.every((item) => text(item, "name") !== "");
}

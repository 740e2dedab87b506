import { KeelsonError, messageOf } from "../../internal/errors.ts";
import { failureOf, hasStatus, KubeError } from "../../internal/kube/errors.ts";
import { nameOf, type KubeObject } from "../../internal/kube/model/object.ts";
import { groupOf, keyOf } from "../../internal/kube/model/object-id.ts";
import { retry } from "../../internal/waiting/retry.ts";
import type { Session } from "./session.ts";

/** A field that another field manager has set to a different value. */
export interface FieldConflict {
  /** The field's path as the API server reports it, such as `.spec.replicas`. */
  readonly field: string;
  readonly owner: string;
}

/** An object was not applied because of server-side apply conflicts with other field managers. */
export class ConflictError extends KeelsonError {
  readonly conflicts: readonly FieldConflict[];

  constructor(what: string, conflicts: readonly FieldConflict[]) {
    const list = conflicts.map(({ field, owner }) => `${field} is owned by "${owner}"`).join(", ");
    super("KEELSON_FIELD_CONFLICT", `Cannot ${what}: it conflicts with other field managers: ${list}`);
    this.name = "ConflictError";
    this.conflicts = conflicts;
  }
}

/** The API server rejected an object. */
export class RefusedError extends KeelsonError {
  /** HTTP status code; undefined if the kind is not served at all. */
  readonly status: number | undefined;
  /** The fields that the API server rejected, each with a reason such as `FieldValueDuplicate`. */
  readonly causes: readonly { readonly field: string; readonly reason: string }[];
  /** Whether another version of the object's CRD might accept it. */
  readonly mayDependOnCrd: boolean;

  constructor(what: string, error: KeelsonError, mask: (text: string) => string) {
    // The API server quotes the values that it rejects, including secrets.
    const reason = mask((error instanceof KubeError && error.serverMessage) || error.message);
    super(error.code, `Cannot ${what}: ${reason}`, { fix: error.fix });
    this.name = "RefusedError";
    this.status = error instanceof KubeError ? error.status : undefined;
    this.mayDependOnCrd = isInvalid(error) || failureOf(error) === "missing";
    this.causes =
      error instanceof KubeError ? error.causes.map(({ field, reason }) => ({ field, reason })) : [];
  }
}

export interface SendOptions {
  /** The field manager. */
  readonly manager: string;
  /** Whether to force conflicts with other field managers. */
  readonly force: boolean;
  /** Whether to make a server-side dry run. @default false */
  readonly dryRun?: boolean;
  /** Whether the same run creates the object's CRD or Namespace. @default false */
  readonly isExpected?: boolean;
  /** Whether `sendOver` takes over fields that were changed with kubectl. @default false */
  readonly revertsEdits?: boolean;
}

/**
 * Applies one object with server-side apply and returns the result. Field validation is strict, so that unknown fields
 * are rejected instead of silently dropped.
 *
 * @throws ConflictError; RefusedError with the API server's message, in which Secret values are masked
 */
export async function sendObject(
  session: Session,
  object: KubeObject,
  options: SendOptions,
): Promise<KubeObject> {
  const { manager, force, dryRun = false, isExpected = false } = options;
  const what = `apply ${nameOf(object)} on cluster "${session.cluster}"`;
  const attempt = async (): Promise<KubeObject> =>
    session.api.apply(await session.paths.resourceOf(object, session.signal), object, {
      fieldManager: manager,
      force,
      dryRun,
      strict: true,
      onWarning: (message) => {
        session.emit({ type: "warning", object: keyOf(object), message: session.mask(message) });
      },
    });
  const deadline = performance.now() + 30_000;
  const pauseAfter = (error: unknown, attempts: number): number | undefined => {
    const failure = failureOf(error);
    // Admission updates the namespace's ResourceQuota, so parallel applies of different objects can conflict.
    if (failure === "conflict") return attempts <= 5 ? 0 : undefined;
    // An API server loads a CRD's new schema shortly after it is stored, and no condition shows when.
    if (!dryRun && isInvalid(error) && groupOf(object.apiVersion).includes("."))
      return attempts <= 4 ? 250 * attempts : undefined;
    if (failure !== "missing" || !isExpected || performance.now() > deadline) return undefined;
    session.emit({ type: "waiting", why: session.mask(`${nameOf(object)}: ${messageOf(error)}`) });
    return 250 * attempts;
  };
  try {
    return await retry({ what, signal: session.signal, attempt, pauseAfter });
  } catch (error) {
    if (hasStatus(error, 409) && isFieldConflict(error)) throw conflictOf(what, error);
    throw isRefusal(error) ? new RefusedError(what, error, session.mask) : error;
  }
}

/** Server-side apply reports an unknown field with 500, and an invalid value with 422. */
function isInvalid(error: unknown): boolean {
  return failureOf(error) === "final" && (hasStatus(error, 500) || hasStatus(error, 422));
}

const ownerInQuotes = /^conflict with "(.*?)"/u;

function isFieldConflict({ causes }: KubeError): boolean {
  return causes.some(({ reason }) => reason === "FieldManagerConflict");
}

function conflictOf(what: string, { causes }: KubeError): ConflictError {
  const conflicts = causes
    .filter(({ reason }) => reason === "FieldManagerConflict")
    .map(({ field, message }) => ({ field, owner: ownerInQuotes.exec(message)?.[1] ?? message }));
  return new ConflictError(what, conflicts);
}

function isRefusal(error: unknown): error is KeelsonError {
  return KeelsonError.is(error) && error.code === "KEELSON_API_REFUSED";
}

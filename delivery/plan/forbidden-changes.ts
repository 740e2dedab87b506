import type { Problem } from "../../internal/errors.ts";
import { valueAt } from "../../internal/kube/model/fields.ts";
import {
  claimSizeField,
  type ImmutableField,
  immutableFieldsOf,
} from "../../internal/kube/model/immutable-fields.ts";
import { isSameData } from "../../internal/validation/stable-json.ts";
import { appliedDigest } from "../inventory/digest.ts";
import { preserveIgnoredFields } from "./ignored-fields.ts";
import { sendOver } from "../field-ownership/send-over.ts";
import { RefusedError } from "../api/send.ts";
import type { Session } from "../api/session.ts";
import type { Step } from "./step.ts";
import { containsValue } from "./up-to-date.ts";

/**
 * The problem of a step that changes an immutable field, so that a release stops before it has changed anything. A live
 * object has defaults that its manifest lacks, so a dry run decides.
 */
export async function forbiddenChange(
  session: Session,
  { wanted, live, ignoredPaths: paths }: Step,
  manager: string,
): Promise<Problem | undefined> {
  if (
    live === undefined ||
    live.metadata.deletionTimestamp !== undefined ||
    appliedDigest(live) === wanted.digest
  )
    return undefined;
  const object = preserveIgnoredFields(wanted.object, live, { paths, manager });
  // Other kinds keep what the API server has assigned, but a StatefulSet is reset to its defaults.
  const isDeclared = (path: string): boolean =>
    object.kind === "StatefulSet" || valueAt(object, path) !== undefined;
  const differing = immutableFieldsOf(object).filter(
    ({ path }) => isDeclared(path) && !isSameData(valueAt(live, path), valueAt(object, path)),
  );
  if (differing.length === 0) return undefined;
  try {
    await sendOver(session, { object, live }, { manager, force: true, dryRun: true });
    return undefined;
  } catch (error) {
    if (!(error instanceof RefusedError)) throw error;
    const refused = differing.filter((field) => isRefused(field, error));
    const field =
      refused.find(({ path }) => !containsValue(valueAt(live, path), valueAt(object, path))) ?? refused[0];
    // The apply itself reports other refusals, which an earlier object of the release may resolve.
    return field && { code: error.code, where: wanted.key, message: field.rule, fix: field.steps };
  }
}

/** The API server names the field, a part of it, or all of `spec`. The admission plugin for claims names none. */
function isRefused({ path }: ImmutableField, { status, causes }: RefusedError): boolean {
  if (status === 403) return path === claimSizeField;
  return (
    status === 422 && causes.some(({ field }) => field.startsWith(path) || `${path}.`.startsWith(`${field}.`))
  );
}

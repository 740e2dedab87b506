import { KeelsonError, ProblemsError } from "../../../internal/errors.ts";
import { problemsIn } from "../../../internal/validation/problems-in.ts";
import type { ErrorCode } from "../../../internal/errors.ts";
import { rejectedLoginIn } from "../../../internal/ssh/rejected-login.ts";
import { canDefer, defer } from "../../core/host/defer.ts";
import type { Intent, Operation, PendingWork } from "../../core/host/operation.ts";

const unreachableCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "KEELSON_HOST_UNREACHABLE",
  "KEELSON_API_UNAVAILABLE",
  "KEELSON_QUORUM_LOST",
]);

/**
 * The host was replaced or reassigned, or the last run was refused a drain. Only an update with the current program can
 * decide what to do.
 */
const hostChangedCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  "KEELSON_HOST_KEY_CHANGED",
  "KEELSON_HOST_OWNED",
  "KEELSON_HOST_FOREIGN_CLUSTER",
  "KEELSON_IDENTITY_MISMATCH",
  "KEELSON_CLUSTER_MAY_EXIST",
  "KEELSON_DRAIN_BLOCKED",
]);

/**
 * Lists what an apply would change by running it as a preview. Resolves with undefined, and calls `onSilence`, if the
 * hosts or the API are unreachable. A replaced host yields an intent to check it again, so that the next apply either
 * continues or explains why it cannot.
 */
export async function listPending(
  operation: Operation,
  host: string,
  apply: (quiet: Operation) => Promise<unknown>,
): Promise<PendingWork> {
  const intents: Intent[] = [];
  try {
    await apply({ ...operation, preview: true, onIntent: (intent) => intents.push(intent) });
  } catch (error) {
    if (!KeelsonError.is(error)) throw error;
    const changed = hostChangedIntents(error, host);
    if (changed.length > 0) return changed;
    if (error instanceof ProblemsError && canDefer(operation, error)) {
      defer(operation, error.problems[0]?.where ?? host, error);
      return undefined;
    }
    const rejection = rejectedLoginIn(error);
    if (rejection !== undefined || !unreachableCodes.has(error.code)) throw rejection ?? error;
    operation.onSilence?.(error.message);
    return undefined;
  }
  return intents;
}

function hostChangedIntents(error: KeelsonError, host: string): readonly Intent[] {
  const problems = problemsIn(error, host);
  return problems
    .filter(({ code }) => hostChangedCodes.has(code))
    .map(({ where, code }) => ({ host: where, what: intentByCode[code] ?? notInClusterIntent }));
}

const notInClusterIntent = "check the host again: it no longer belongs to the cluster";

const intentByCode: Readonly<Partial<Record<ErrorCode, string>>> = {
  KEELSON_DRAIN_BLOCKED: "check again whether the drain is blocked",
  KEELSON_HOST_KEY_CHANGED: "check the host again: its SSH host key changed",
  KEELSON_CLUSTER_MAY_EXIST: "check whether a control plane host still has the cluster's etcd data",
};

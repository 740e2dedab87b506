// When the changes of a host that has joined can wait for a later run, so that it holds up nothing else.
// The host's health before the run decides that, and not the way in which its steps fail.
import { errorCodes, KeelsonError, ProblemsError } from "../../../internal/errors.ts";
import { problemsIn } from "../../../internal/validation/problems-in.ts";
import type { Operation } from "./operation.ts";

const ofUnhealthyHosts = new WeakSet<KeelsonError>();

/** Marks an error from reading or checking a host that is known to be unhealthy, and returns it. */
export function ofUnhealthyHost<Thrown>(error: Thrown): Thrown {
  if (KeelsonError.is(error)) ofUnhealthyHosts.add(error);
  return error;
}

/** Whether an error only says that a host gives no facts. Pure. */
export function isUnreachable(error: unknown): boolean {
  return problemsIn(error).every(({ code }) => code === "KEELSON_HOST_UNREACHABLE");
}

/**
 * Whether the run can leave a host's work pending after this error.
 *
 * @param wasUnhealthy - Whether the host was unhealthy before the run. Otherwise the error itself must show that.
 */
export function canDefer(
  { onDeferred, signal }: Operation,
  error: unknown,
  wasUnhealthy = false,
): error is KeelsonError {
  if (onDeferred === undefined || signal.aborted || !KeelsonError.is(error)) return false;
  return wasUnhealthy || ofUnhealthyHosts.has(error) || isUnreachable(error);
}

/** Reports that a host's changes stay pending, with the cause and its fix. */
export function defer({ onDeferred }: Operation, host: string, error: KeelsonError): void {
  const problem = error instanceof ProblemsError ? error.problems[0] : undefined;
  const { code, message, fix = errorCodes[code] } = problem ?? error;
  onDeferred?.({ host, message: `its changes stay pending: ${message} [${code}]. ${fix}` });
}

/**
 * Runs work on one host, and resolves with false if it was deferred. On a host that was healthy before the run, a fault
 * after the first change is thrown, because that change may have caused it and must not reach the next host.
 */
export async function unlessDeferred(
  operation: Operation,
  host: string,
  work: (operation: Operation) => Promise<unknown>,
  wasUnhealthy = false,
): Promise<boolean> {
  let changes = 0;
  const onIntent: Operation["onIntent"] = (intent, phase) => {
    changes += 1;
    operation.onIntent(intent, phase);
  };
  try {
    await work({ ...operation, onIntent });
    return true;
  } catch (error) {
    if ((changes > 0 && !wasUnhealthy) || !canDefer(operation, error, wasUnhealthy)) throw error;
    defer(operation, host, error);
    return false;
  }
}

/** The operation for a change that is safe only if every host gets it. */
export function needingAllHosts({ onDeferred: _onDeferred, ...operation }: Operation): Operation {
  return operation;
}

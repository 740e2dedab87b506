import { isGone } from "../../../internal/kube/unreachable.ts";
import { KeelsonError, messageOf } from "../../../internal/errors.ts";
import { hasStatus } from "../../../internal/kube/errors.ts";
import { runEnvironment } from "../../pulumi-internals/workspace.ts";

/** How to allow deleting the data of an app that the program no longer declares. */
export const redeclareToAllowRemoval =
  "Run `pulumi up` once with the Workload declared and allowRemoval: true";

/** Whether the user has asked to drop what is on unreachable clusters from the state. */
export function deletesUnreachable(): boolean {
  return runEnvironment()["PULUMI_K8S_DELETE_UNREACHABLE"] === "true";
}

/** Completes "set …" in a fix. `pulumi destroy` does not run the program, which warns about another value. */
export function consentToDrop(): string {
  const isUnclear = !["", "false", "true"].includes(runEnvironment()["PULUMI_K8S_DELETE_UNREACHABLE"] ?? "");
  return `PULUMI_K8S_DELETE_UNREACHABLE=true${isUnclear ? ' (its current value counts as "false")' : ""}`;
}

/** Adds the way out to the error of an app's removal, if its cluster is gone or rejects the recorded credentials. */
export function withRemovalAdvice(cause: unknown): unknown {
  if (hasStatus(cause, 401)) {
    const fix =
      "The credentials in the stack's state no longer work. Put new ones into the program, and run `pulumi up` or `pulumi destroy --run-program`";
    return new KeelsonError("KEELSON_API_REFUSED", messageOf(cause), { fix, cause });
  }
  if (!isGone(cause)) return cause;
  const fix = `Run the command again when the cluster is reachable. If it no longer exists, set ${consentToDrop()} to drop its apps from the state`;
  return new KeelsonError("KEELSON_API_UNAVAILABLE", cause.message, { fix, cause });
}

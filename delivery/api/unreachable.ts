import type { KeelsonError } from "../../internal/errors.ts";
import { problemsIn } from "../../internal/validation/problems-in.ts";
import { isOtherServer } from "../../internal/kube/tls-errors.ts";

/** Whether an operation failed only because the cluster is unreachable. */
export function isUnreachable(error: unknown): error is KeelsonError {
  return problemsIn(error).every(({ code }) => code === "KEELSON_API_UNAVAILABLE");
}

/** Whether a cluster that no longer exists would fail like this. A rejected login shows that it does exist. */
export function isGone(error: unknown): error is KeelsonError {
  return isUnreachable(error) || isOtherServer(error);
}

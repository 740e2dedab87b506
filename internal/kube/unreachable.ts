import type { KeelsonError } from "../errors.ts";
import { problemsIn } from "../validation/problems-in.ts";
import { isOtherServer } from "./tls-errors.ts";

/** Whether an operation failed only because the cluster is unreachable. Parallel requests fail with a combined error. */
export function isUnreachable(error: unknown): error is KeelsonError {
  return problemsIn(error).every(({ code }) => code === "KEELSON_API_UNAVAILABLE");
}

/** Whether a cluster that no longer exists would fail like this. A rejected login shows that it does exist. */
export function isGone(error: unknown): error is KeelsonError {
  return isUnreachable(error) || isOtherServer(error);
}

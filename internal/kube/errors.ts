import { KeelsonError } from "../errors.ts";
import { type Cause, failedWebhookIn, type Failure, failureOfStatus, parseStatus } from "./status.ts";

/** The API server answered a request with an error. Decide on `status` and `reason`, never on the message. */
export class KubeError extends KeelsonError {
  /** HTTP status code. */
  readonly status: number;
  readonly failure: Failure;
  /** The machine-readable reason, `NotFound` or `Conflict` for example. Empty if the answer had none. */
  readonly reason: string;
  /** The message of the Status object, or the start of the body if there is none, as from a proxied application. */
  readonly serverMessage: string;
  /** The Status causes: the PodDisruptionBudgets that block an eviction, or the conflicting fields of an apply. */
  readonly causes: readonly Cause[];
  /** The `Retry-After` header in milliseconds, if there is one. */
  readonly retryAfterMs: number | undefined;

  constructor(
    action: string,
    status: number,
    body: string,
    { retryAfterMs }: { readonly retryAfterMs?: number } = {},
  ) {
    const answer = parseStatus(body);
    const message = answer.message === "" ? `HTTP status ${String(status)}` : answer.message;
    const failure = failureOfStatus(status, answer);
    super("KEELSON_API_REFUSED", `Cannot ${action}: ${message}`, adviceFor(status, failure, message));
    this.name = "KubeError";
    this.status = status;
    this.failure = failure;
    this.serverMessage = answer.message;
    this.reason = answer.reason;
    this.causes = answer.causes;
    this.retryAfterMs = retryAfterMs;
  }
}

/** True for an answer of the API server with this HTTP status. */
export function hasStatus(error: unknown, status: number): error is KubeError {
  return error instanceof KubeError && error.status === status;
}

/** A handler for `catch` that returns the fallback after a refusal by RBAC, and rethrows every other error. */
export function ifForbidden<const Fallback>(fallback: Fallback): (error: unknown) => Fallback {
  return (error) => {
    if (hasStatus(error, 403)) return fallback;
    throw error;
  };
}

/** The advice if neither the object nor RBAC is the cause. */
function adviceFor(status: number, failure: Failure, message: string): { readonly fix: string } | undefined {
  const webhook = failedWebhookIn(message);
  if (webhook !== undefined)
    return {
      fix: `The admission webhook "${webhook}" is down. Run \`keelson doctor\` to find its configuration and its Service. Repair its pods or delete that configuration, then run the same command again`,
    };
  if (status === 401)
    return {
      fix: "The API server rejected the credentials. Renew the credentials in the kubeconfig, or log in again",
    };
  if (failure === "server" || failure === "etcd" || failure === "overloaded")
    return {
      fix: "The API server, or a service that it calls, is overloaded or down. Check the cluster with keelson doctor, then run the same command again",
    };
  return undefined;
}

/** Classifies the error of an API call. Pure. */
export function failureOf(error: unknown): Failure {
  if (error instanceof KubeError) return error.failure;
  if (!KeelsonError.is(error)) return "final";
  // keelson itself raises this code when discovery lacks a kind.
  if (error.code === "KEELSON_API_REFUSED") return "missing";
  return error.code === "KEELSON_API_UNAVAILABLE" ? "unreachable" : "final";
}

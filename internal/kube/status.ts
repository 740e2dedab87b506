/** One of the reasons that an API server gives for a refusal. */
export interface Cause {
  /** Machine-readable, `FieldManagerConflict` for example. Empty if it has none. */
  readonly reason: string;
  readonly message: string;
  /** The path of the field that it is about, as the server writes it. Empty if it is about none. */
  readonly field: string;
}

/** The Status object in the body of an error response. */
export interface ParsedStatus {
  readonly message: string;
  readonly reason: string;
  readonly causes: readonly Cause[];
}

export function parseStatus(body: string): ParsedStatus {
  try {
    const parsed = JSON.parse(body) as {
      kind?: string;
      message?: string;
      reason?: string;
      details?: { causes?: Partial<Cause>[] };
    };
    return {
      message: parsed.message ?? (parsed.kind === "Status" ? "" : truncate(body)),
      reason: parsed.reason ?? "",
      causes: (parsed.details?.causes ?? []).map((cause) => ({
        reason: "",
        message: "",
        field: "",
        ...cause,
      })),
    };
  } catch {
    // A proxy in front of the API server may respond with plain text.
    return { message: truncate(body), reason: "", causes: [] };
  }
}

function truncate(body: string): string {
  return body.trim().slice(0, 200);
}

/**
 * Why an API call failed, as far as a retry is concerned.
 *
 * - `unreachable`: no response arrived. The request may have taken effect.
 * - `etcd`: etcd was temporarily unavailable. The request may have taken effect.
 * - `overloaded`: the server did not process the request, so that any method may be repeated.
 * - `server`: the server, a proxy in front of it or a webhook behind it failed. The request may have taken effect.
 * - `conflict`: another client wrote the object first.
 * - `missing`: the object, its namespace or its kind does not exist.
 * - `terminating`: the namespace is being deleted.
 * - `final`: the same request would fail again.
 */
export type Failure =
  | "unreachable"
  | "etcd"
  | "overloaded"
  | "server"
  | "conflict"
  | "missing"
  | "terminating"
  | "final";

// The errors of the classes "unavailable" and "too many requests" (api/v3rpc/rpctypes/error.go of go.etcd.io/etcd), and
// the etcd client's errors for a broken connection and an exceeded deadline. The API server reports them with an unrelated
// status such as 500, or 422 for a Service that gets no cluster IP (kubernetes/kubernetes#118921).
const transientEtcdError =
  /etcdserver: (?:leader changed|no leader|not capable|request timed out|server stopped|too many requests|unhealthy cluster)|rpc error: code = Unavailable|^context deadline exceeded$/u;

/** Classifies a response by the fields of its Status. Only etcd and webhooks are recognized by their message. Pure. */
export function failureOfStatus(status: number, { message, reason, causes }: ParsedStatus): Failure {
  if (transientEtcdError.test(message)) return "etcd";
  if (causes.some((cause) => cause.reason === "NamespaceTerminating")) return "terminating";
  const hasCauses = causes.length > 0;
  const byCode: Readonly<Record<number, Failure>> = {
    404: "missing",
    408: "server",
    // The causes of a 409 are fields that another manager owns.
    409: hasCauses ? "final" : "conflict",
    // The causes of a 429 are PodDisruptionBudgets that refuse an eviction. An overloaded server sends plain text
    // (apiserver/pkg/server/filters/priority-and-fairness.go). Webhooks such as KubeVirt's refuse one without a cause.
    429: hasCauses || message.startsWith("admission webhook ") ? "final" : "overloaded",
    // An unreachable webhook gives the reason InternalError. Without that reason, 500 means a malformed object.
    500: reason === "InternalError" ? "server" : "final",
    502: "server",
    503: reason === "" ? "server" : "overloaded",
    504: "server",
  };
  return byCode[status] ?? "final";
}

/** The admission webhook that the API server could not call, according to its message or to one that quotes it. */
export function failedWebhookIn(message: string): string | undefined {
  return /failed calling webhook "([a-z0-9.-]+)"/u.exec(message)?.[1];
}

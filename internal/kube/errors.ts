import { KeelsonError } from "../errors.ts";

/** One of the reasons that an API server gives for a refusal. */
export interface Cause {
  /** Machine-readable, `FieldManagerConflict` for example. Empty if it has none. */
  readonly reason: string;
  readonly message: string;
  /** The path of the field that it is about, as the server writes it. Empty if it is about none. */
  readonly field: string;
}

const serverFix =
  "The API server, or a service that it calls, is overloaded or down. Check the cluster with keelson doctor, then run the same command again";

/** For the statuses that neither the object nor RBAC causes. */
const fixes: Readonly<Record<number, { readonly fix: string }>> = {
  401: {
    fix: "The API server rejected the credentials. Renew the credentials in the kubeconfig, or log in again",
  },
  502: { fix: serverFix },
  503: { fix: serverFix },
  504: { fix: serverFix },
};

/** The API server answered a request with an error. Decide on `status` and `reason`, never on the message. */
export class KubeError extends KeelsonError {
  /** HTTP status code. */
  readonly status: number;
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
    super("KEELSON_API_REFUSED", `Cannot ${action}: ${message}`, fixes[status]);
    this.name = "KubeError";
    this.status = status;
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

interface ParsedStatus {
  readonly message: string;
  readonly reason: string;
  readonly causes: readonly Cause[];
}

function parseStatus(body: string): ParsedStatus {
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
